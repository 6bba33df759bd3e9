import { SNAPSHOT_TOO_OLD } from './control-plane.ts';
import type { KubernetesMemory } from './memory.ts';
import { isServed } from './pods.ts';

/** Whether a trouble that is no longer found was mended. What is gone or out of sight was not. */

function partsOf(key: string): { readonly kind: string; readonly name: string } {
  const [, kind = '', ...name] = key.split('/');
  return { kind, name: name.join('/') };
}

const nodeOf = ({ nodes }: KubernetesMemory, name: string) => nodes?.good?.facts.find((one) => one.name === name);

export function isWell(memory: KubernetesMemory, key: string): boolean {
  const { health, pods, volumes, snapshots, certificate } = memory;
  const { kind, name } = partsOf(key);
  const isReady = () => nodeOf(memory, name)?.ready === 'True';
  switch (kind) {
    case 'unread':
      return pods?.good !== undefined && !pods.failed;
    case 'api':
      return health?.good?.facts.failing.length === 0;
    case 'certificate':
      return certificate !== undefined;
    case 'snapshot':
      return snapshots?.good !== undefined && snapshots.good.at - (snapshots.good.facts.newest ?? 0) < SNAPSHOT_TOO_OLD;
    case 'node':
    case 'pressure':
      return isReady();
    case 'volumes':
      return isReady() || volumes?.good?.facts.every(({ node }) => node !== name) === true;
    default:
      return isServed(memory, name);
  }
}

/** By key, the words after “No longer seen”. */
export function unprovenEnds(memory: KubernetesMemory): Record<string, string> {
  const ends = memory.keys.flatMap((key) => {
    const why = isWell(memory, key) ? undefined : whyGone(memory, key);
    return why === undefined ? [] : [[key, why]];
  });
  return Object.fromEntries(ends);
}

function whyGone(memory: KubernetesMemory, key: string): string | undefined {
  const { kind, name } = partsOf(key);
  if (kind === 'snapshot') return 'Kubernetes etcd snapshots are no longer monitored';
  if (kind === 'unread') return 'Kubernetes still cannot be read: its API answers, but is not ready';
  if (kind === 'node')
    return `Kubernetes node ${name} was ${nodeOf(memory, name) ? 'cordoned, and is still not ready' : 'removed'}`;
  if (kind !== 'pods') return undefined;
  const [namespace = ''] = name.split('/');
  const isHidden = memory.pods?.good?.facts.namespaces?.includes(namespace) === false;
  return isHidden
    ? `Kubernetes pods in ${namespace} are no longer monitored`
    : `pods of ${name}: those that failed are gone, and none is ready`;
}
