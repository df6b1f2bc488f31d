// Verifies each token in the input file with jose, and prints the results to standard output as one JSON object.
import { readFileSync } from 'node:fs';
import { importSPKI, jwtVerify } from 'jose';

const input = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const key = await importSPKI(input.key, 'EdDSA');
const results = {};
for (const [name, token] of Object.entries(input.tokens)) {
  try {
    await jwtVerify(token, key, {
      algorithms: ['EdDSA'],
      issuer: input.issuer,
      audience: input.audience,
      typ: input.type,
      requiredClaims: ['jti', 'exp', 'nbf'],
    });
    results[name] = 'verified';
  } catch (error) {
    if (typeof error.code !== 'string' || !error.code.startsWith('ERR_J')) {
      throw error;
    }
    results[name] = 'refused';
  }
}
console.log(JSON.stringify(results));
