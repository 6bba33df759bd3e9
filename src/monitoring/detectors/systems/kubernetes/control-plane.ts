import { span } from '../../../../core/text/format.ts';
import { DAY } from '../../../../core/time-units.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { type KubernetesMemory, PATIENCE } from './memory.ts';

/** Seconds: an API server that is upgraded is back by then. */
const RESTART = 300;
export const SNAPSHOT_TOO_OLD = 2 * DAY;

export const controlTroubles = (memory: KubernetesMemory, scene: Scene): Trouble[] =>
  [unseen(memory), unready(memory), certificate(memory, scene), snapshot(memory, scene)].flatMap((one) => one ?? []);

function unseen({ health, pods }: KubernetesMemory): Trouble | undefined {
  // A proxy may hide /readyz and pass on the rest. An API that says what it lacks has an alert of its own.
  const failed = pods?.failed;
  if (!failed || (!health?.failed && health?.good?.facts.failing.length)) return undefined;
  const isRefused = failed.status === 401 || failed.status === 403;
  const isSilent = !isRefused && health?.failed !== undefined;
  return {
    key: 'kubernetes/unread',
    severity: isSilent ? 'error' : 'warning',
    title: isRefused ? 'Kubernetes REFUSES the token of Bascule' : 'Kubernetes CANNOT be read',
    means: ['Its pods may run as before, but no alert about them is posted.', failed.why],
    next: isRefused
      ? 'run bascule doctor, and renew the token or its rights.'
      : 'check its control plane, and the network between Bascule and its API.',
    subject: 'reading Kubernetes',
    over: 'Kubernetes answers again',
    seenAt: failed.at,
    after: isSilent ? RESTART : PATIENCE,
    ...(isSilent ? { nature: 'wire' } : {}),
  };
}

function unready({ health }: KubernetesMemory): Trouble | undefined {
  if (!health?.good?.facts.failing.length) return undefined;
  const { failing } = health.good.facts;
  const isEtcd = failing.some((check) => check.startsWith('etcd'));
  return {
    key: 'kubernetes/api',
    severity: isEtcd ? 'critical' : 'error',
    title: isEtcd ? 'Kubernetes API DOWN: etcd does not answer' : 'Kubernetes API NOT READY',
    means: ['Running pods go on, but failed ones may not be replaced.', `Failed checks: ${someOf(failing, 3)}.`],
    next: isEtcd ? 'check that more than half of the etcd members run.' : 'read the log of kube-apiserver.',
    subject: 'Kubernetes API',
    over: 'Kubernetes API is ready again',
    seenAt: health.good.at,
    after: isEtcd ? 120 : RESTART,
    nature: 'data',
  };
}

function certificate({ certificate: seen }: KubernetesMemory, { at, world }: Scene): Trouble | undefined {
  if (!seen || seen.ends - at > world.limits.certificate) return undefined;
  const left = seen.ends - at;
  return {
    key: 'kubernetes/certificate',
    severity: left > DAY ? 'warning' : 'error',
    title: `Kubernetes certificate ${left <= 0 ? 'EXPIRED' : `EXPIRES ${left > DAY ? 'soon' : 'within a day'}`}`,
    means: [`${left > 0 ? `In ${span(left)}` : 'Now'} nodes and kubectl can no longer connect to its API.`],
    next: 'renew the certificates on each control plane node.',
    subject: 'Kubernetes certificate',
    over: 'Kubernetes certificate was renewed',
    seenAt: seen.at,
    after: 0,
  };
}

/** That there never was one is among the missing backups. */
function snapshot({ snapshots }: KubernetesMemory, { world }: Scene): Trouble | undefined {
  if (!snapshots?.good || world.limits.systems.backups?.elsewhere['etcd']) return undefined;
  const { at, facts } = snapshots.good;
  if (facts.newest === undefined || at - facts.newest < SNAPSHOT_TOO_OLD) return undefined;
  return {
    key: 'kubernetes/snapshot',
    severity: 'warning',
    title: 'Kubernetes etcd snapshot TOO OLD',
    means: [`If etcd is lost now, ${span(at - facts.newest)} of changes are lost.`],
    next: `check why ${facts.by ?? 'etcd'} takes no snapshots.`,
    subject: 'etcd snapshot',
    over: 'Kubernetes has a new etcd snapshot',
    seenAt: at,
    after: 0,
  };
}
