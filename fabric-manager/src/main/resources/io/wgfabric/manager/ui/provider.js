// The round trip to the identity provider. This is the only module that uses browser storage, and it stores no credential.
import { get } from "./api.js";

/** Leaves for the provider's sign-in page. returnTo is the URL fragment at which to continue afterwards, if any. */
export async function redirectToProvider(returnTo) {
  const { authorizationUrl } = await get("/v1/sign-in?begin=browser");
  if (returnTo) {
    // The key is this attempt's state, so an abandoned attempt cannot divert a later one.
    sessionStorage.setItem(new URL(authorizationUrl).searchParams.get("state"), returnTo);
  }
  location.assign(authorizationUrl);
}

/** Returns and forgets the URL fragment for the provider's response, or returns an empty string. */
export function takeReturnFragment(response) {
  if (!response.has("state")) {
    return "";
  }
  const returnTo = sessionStorage.getItem(response.get("state")) ?? "";
  sessionStorage.clear();
  return returnTo;
}
