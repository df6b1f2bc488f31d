// Validates the Kubernetes manifests in each given directory, and prints the problems to standard output as one JSON
// object. Types and required fields come from the kubernetes-models package. Field names come from the official
// client, because the published schemas accept unknown fields.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as client from '@kubernetes/client-node';
import * as yaml from 'js-yaml';

/** Reports fields that the type does not define. */
function checkUnknownFields(type, value, location, report) {
  const list = /^(?:Array|Set)<(.*)>$/.exec(type);
  const map = /^\{ \[key: string\]: (.*); \}$/.exec(type);
  if (list) {
    if (Array.isArray(value)) value.forEach((item, i) => checkUnknownFields(list[1], item, `${location}/${i}`, report));
  } else if (map) {
    for (const [key, item] of Object.entries(value ?? {})) checkUnknownFields(map[1], item, `${location}/${key}`, report);
  } else if (client[type]?.getAttributeTypeMap && value !== null && typeof value === 'object') {
    const fieldTypes = new Map(client[type].getAttributeTypeMap().map((item) => [item.baseName, item.type]));
    for (const [key, item] of Object.entries(value)) {
      if (fieldTypes.has(key)) checkUnknownFields(fieldTypes.get(key), item, `${location}/${key}`, report);
      else report(`${location}/${key} is not a field of ${type}`);
    }
  }
}

async function checkSchema(object, location, report) {
  const models = await import(`kubernetes-models/${object.apiVersion}`).catch(() => ({}));
  const type = `V1${object.kind}`;
  if (!models[object.kind] || !client[type]) return report(`${location} has an unknown kind`);
  try {
    new models[object.kind](object).validate();
  } catch (error) {
    report(`${location}: ${error.message}`);
  }
  checkUnknownFields(type, object, location, report);
}

/** Checks the cross-references between manifests. */
function checkReferences(objects, kustomization, files, report) {
  const ofKind = (...kinds) => objects.filter((item) => kinds.includes(item.kind));
  const exists = (kind, name) => ofKind(kind).some((item) => item.metadata.name === name);
  const workloads = ofKind('StatefulSet', 'DaemonSet');
  const matches = (selector, labels) => {
    const required = Object.entries(selector ?? {});
    return required.length > 0 && required.every(([key, value]) => labels?.[key] === value);
  };
  const selectWorkloads = (selector) => workloads.filter((item) => matches(selector, item.spec.template.metadata?.labels));
  const hasPort = (pods, port) =>
    typeof port !== 'string' ||
    pods.some((item) => item.spec.template.spec.containers.some((container) => container.ports?.some((p) => p.name === port)));

  for (const object of objects) {
    const location = `${object.kind} ${object.metadata?.name}`;
    const namespace = kustomization.namespace;
    if (object.kind === 'Namespace' ? object.metadata.name !== namespace : object.metadata.namespace !== namespace) {
      report(`${location} is not in the namespace ${namespace}`);
    }
  }
  for (const workload of workloads) {
    const location = `${workload.kind} ${workload.metadata.name}`;
    const { spec, metadata } = workload.spec.template;
    if (!matches(workload.spec.selector.matchLabels, metadata?.labels)) report(`${location} has a selector that does not match its pod template`);
    if (!exists('ServiceAccount', spec.serviceAccountName)) report(`${location} has an unknown service account`);
    if (spec.automountServiceAccountToken !== false) report(`${location} mounts a service account token`);
    const volumes = [...(spec.volumes ?? []), ...(workload.spec.volumeClaimTemplates ?? []).map((item) => item.metadata)];
    for (const volume of spec.volumes ?? []) {
      if (volume.configMap && !exists('ConfigMap', volume.configMap.name)) report(`${location} has an unknown ConfigMap`);
      if (volume.secret && volume.secret.optional !== true) report(`${location} cannot start without a Secret`);
    }
    for (const container of spec.containers) {
      for (const mount of container.volumeMounts ?? []) {
        if (!volumes.some((item) => item.name === mount.name)) report(`${location} mounts ${mount.name}, which is not a declared volume`);
      }
      for (const volume of volumes) {
        if (!container.volumeMounts?.some((item) => item.name === volume.name)) report(`${location} does not mount volume ${volume.name}`);
      }
      for (const probe of ['startupProbe', 'livenessProbe', 'readinessProbe']) {
        if (!hasPort([workload], container[probe]?.httpGet?.port)) report(`${location} has a ${probe} on an unknown port`);
      }
      if (!kustomization.images.some((item) => item.name === container.image)) report(`${location} has an image without a tag`);
    }
    if (workload.kind === 'StatefulSet') {
      const headless = ofKind('Service').find((item) => item.metadata.name === workload.spec.serviceName);
      if (headless?.spec.clusterIP !== 'None') report(`${location} has no headless Service ${workload.spec.serviceName}`);
      const name = spec.containers[0].env.find((item) => item.name === 'FABRIC_ADVERTISE')?.value;
      const domain = `$(FABRIC_NAME).${workload.spec.serviceName}.${workload.metadata.namespace}.svc`;
      if (name !== domain) report(`${location} advertises ${name} but its DNS name is ${domain}`);
    }
  }
  for (const service of ofKind('Service')) {
    const pods = selectWorkloads(service.spec.selector);
    if (pods.length === 0) report(`Service ${service.metadata.name} selects no pods`);
    for (const port of service.spec.ports) {
      if (!hasPort(pods, port.targetPort)) report(`Service ${service.metadata.name} references unknown port ${port.targetPort}`);
    }
  }
  for (const budget of ofKind('PodDisruptionBudget')) {
    if (selectWorkloads(budget.spec.selector.matchLabels).length === 0) report(`PodDisruptionBudget ${budget.metadata.name} selects no pods`);
  }
  for (const policy of ofKind('NetworkPolicy')) {
    const location = `NetworkPolicy ${policy.metadata.name}`;
    const targets = selectWorkloads(policy.spec.podSelector.matchLabels);
    const peerWorkloads = (peers) => (peers ?? []).map((item) => selectWorkloads(item.podSelector?.matchLabels));
    if (targets.length === 0) report(`${location} selects no pods`);
    for (const rule of policy.spec.ingress ?? []) {
      if (peerWorkloads(rule.from).some((item) => item.length === 0)) report(`${location} has an ingress peer that selects no pods`);
      for (const item of rule.ports ?? []) if (!hasPort(targets, item.port)) report(`${location} references unknown port ${item.port}`);
    }
    for (const rule of policy.spec.egress ?? []) {
      if (peerWorkloads(rule.to).some((item) => item.length === 0)) report(`${location} has an egress peer that selects no pods`);
      for (const item of rule.ports ?? []) {
        if (!hasPort(peerWorkloads(rule.to).flat(), item.port)) report(`${location} references unknown port ${item.port}`);
      }
    }
  }
  if (files.sort().join() !== [...kustomization.resources].sort().join()) report('kustomization.yaml does not match the files in its directory');
}

const results = {};
for (const directory of process.argv.slice(2)) {
  const problems = [];
  const report = (problem) => void problems.push(problem);
  const files = readdirSync(directory).filter((item) => item.endsWith('.yaml') && item !== 'kustomization.yaml');
  const objects = [];
  for (const file of files) {
    for (const object of yaml.loadAll(readFileSync(join(directory, file), 'utf8'))) {
      await checkSchema(object, `${object.kind} ${object.metadata?.name}`, report);
      objects.push(object);
    }
  }
  const kustomization = yaml.load(readFileSync(join(directory, 'kustomization.yaml'), 'utf8'));
  try {
    checkReferences(objects, kustomization, files, report);
  } catch (error) {
    if (problems.length === 0) throw error;
  }
  results[directory] = problems;
}
console.log(JSON.stringify(results));
