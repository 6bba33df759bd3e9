import type { Clock } from '../core/clock.ts';
import type { Answer, Cluster, ClusterConnection, ProbeAnswer } from '../core/cluster.ts';
import { fail } from '../core/failure.ts';
import type { NodeWriter, SshConnection } from '../core/nodes.ts';
import { canonical, isApiCall, isNodeCall, type KeepRecord, type NodeCall } from '../core/plan.ts';
import type { Store } from '../core/store.ts';
import { noNodes } from './no-nodes.ts';

export interface WriterParts {
  readonly store: Pick<Store, 'keptRecord' | 'keepRecord'>;
  /** By our name of the cluster; a cluster without SSH access has none. */
  readonly ssh: ReadonlyMap<string, SshConnection>;
  readonly clock: Clock;
}

/** What one run does things with: the API of its cluster, the nodes of any cluster, and the bot's own records. */
export function runWriter(
  { writer, reader }: Pick<ClusterConnection, 'writer' | 'reader'>,
  run: string,
  parts: WriterParts,
): Cluster {
  const nodes = (call: NodeCall): NodeWriter => parts.ssh.get(call.cluster)?.writer ?? noSsh(call);
  const read = ({ cluster, archive }: NodeCall): AsyncIterable<Uint8Array> | undefined =>
    archive?.kind === 'node'
      ? (parts.ssh.get(cluster)?.reader ?? noNodes(cluster)).pack(archive.node, archive.args)
      : archive && reader().backupArchive(archive);
  return {
    name: writer.name,
    followTask: (upid, onLog) => writer.followTask(upid, onLog),
    async send(effect, onLog) {
      if (isApiCall(effect)) return writer.send(effect, onLog);
      if (isNodeCall(effect)) return nodes(effect).send(effect, run, onLog, read(effect));
      return write(effect, run, parts);
    },
    async probe(probe, trace) {
      if (probe.kind === 'node-verb') return nodes(probe.call).probe(probe.call, run);
      if (probe.kind === 'book') return written(probe.call, run, parts);
      return writer.probe(probe, trace);
    },
  };
}

function noSsh({ cluster, node, verb }: NodeCall): never {
  return fail('unavailable', {
    what: `${verb} was not done on ${node}`,
    why: `there is no SSH access to the nodes of ${cluster}`,
    next: 'an admin adds shell: to that cluster in the config',
    sent: 'no',
  });
}

/** An entry that is so already stays whose it is. */
async function write({ shelf, key, value }: KeepRecord, run: string, { store, clock }: WriterParts): Promise<Answer> {
  const before = await store.keptRecord(shelf, key);
  if (canonical(before?.value ?? null) === canonical(value)) {
    if (before?.run === run) return { says: 'noted' };
    return {
      says: value === null ? 'there was no entry' : `noted by run ${before?.run ?? 'of an earlier version'}`,
      already: true,
    };
  }
  const at = clock.now();
  await store.keepRecord({ shelf, key, value, run, at }, [
    { at, id: run, kind: 'book', who: 'bot', body: { shelf, key, value } },
  ]);
  return { says: value === null ? 'entry removed' : 'noted' };
}

async function written({ shelf, key, value }: KeepRecord, run: string, { store }: WriterParts): Promise<ProbeAnswer> {
  const entry = await store.keptRecord(shelf, key);
  const name = `entry ${key} of ${shelf}`;
  if (!entry) return { state: value === null ? 'done' : 'absent', evidence: `there is no ${name}` };
  if (canonical(entry.value) !== canonical(value))
    return { state: 'absent', evidence: `${name} says something else, written by run ${entry.run}` };
  return { state: entry.run === run ? 'done' : 'already', evidence: `${name} was written by run ${entry.run}` };
}
