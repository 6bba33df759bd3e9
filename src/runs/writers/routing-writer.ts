import type { Clock } from '../../core/clock.ts';
import type { CallResult, ClusterConnection, ClusterWriter } from '../../core/cluster/cluster.ts';
import { fail } from '../../core/failure.ts';
import type { NodeWriter, SshConnection } from '../../core/node-program/nodes.ts';
import { definitionOf } from '../../core/operations/index.ts';
import type { ProbedRun } from '../../core/operations/operation.ts';
import { canonicalJson, isApiCall, isNodeCall, type NodeCall, type RecordWrite } from '../../core/plans/plan.ts';
import { askGuestAgent } from '../../core/pve/ask-guest-agent.ts';
import type { Store } from '../../core/store/store.ts';
import { nodesWithoutSsh } from '../nodes-without-ssh.ts';
import { compareUnitsWithOriginal } from '../steps/copy-units.ts';

export interface RoutingWriterParts {
  readonly store: Pick<Store, 'keptRecord' | 'writeRecord'>;
  /** The key is our name of the cluster. A cluster without the node account has no entry. */
  readonly ssh: ReadonlyMap<string, SshConnection>;
  readonly clock: Clock;
}

/** Hands each effect of a run to what can do it: the API of its cluster, the nodes of any cluster, or the bot's own records. */
export function routingWriter(
  connection: Pick<ClusterConnection, 'writer' | 'reader' | 'observe'>,
  run: string,
  parts: RoutingWriterParts,
): ClusterWriter {
  const { writer, reader } = connection;
  const nodeWriterFor = (call: NodeCall): NodeWriter => parts.ssh.get(call.cluster)?.writer ?? failWithoutSsh(call);
  const openArchive = ({ cluster, archive }: NodeCall): AsyncIterable<Uint8Array> | undefined => {
    if (!archive) return undefined;
    if (archive.kind !== 'node') return reader().backupArchive(archive);
    const nodes = parts.ssh.get(cluster)?.reader ?? nodesWithoutSsh(cluster);
    return nodes.streamArchive(archive.node, archive.args);
  };
  return {
    name: writer.name,
    followTask: (upid, onLog) => writer.followTask(upid, onLog),
    async send(effect, onLog) {
      if (isApiCall(effect)) return writer.send(effect, onLog);
      if (!isNodeCall(effect)) return writeRecord(effect, run, parts);
      const answer = await nodeWriterFor(effect).send(effect, run, onLog, openArchive(effect));
      if (!effect.original || effect.verb !== 'ct.script') return answer;
      const nodes = parts.ssh.get(effect.cluster)?.reader ?? nodesWithoutSsh(effect.cluster);
      return compareUnitsWithOriginal(answer, effect.original, nodes, { node: effect.node, vmid: effect.args.vmid });
    },
    async probe(probe, trace) {
      const { probeInRun } = definitionOf(probe);
      if (!probeInRun) return writer.probe(probe, trace);
      const { clock, ssh, store } = parts;
      const nodes = ssh.get(writer.name)?.reader ?? nodesWithoutSsh(writer.name);
      // `info` touches no file system, which may hang in a VM without a network.
      const askAgent: ProbedRun['askAgent'] = (vm) =>
        askGuestAgent({ observe: (endpoint) => connection.observe(endpoint), program: nodes }, vm, 'info');
      return probeInRun({ run, api: writer, nodes, store, askAgent, nodeWriterFor }, probe, {
        ...trace,
        now: clock.now(),
      });
    },
  };
}

function failWithoutSsh({ cluster, node, verb }: NodeCall): never {
  return fail('unavailable', {
    what: `${verb} was not done on ${node}`,
    why: `the bot has no node account in ${cluster}`,
    next: 'an admin adds shell: to that cluster in the config',
    sent: 'no',
  });
}

/** A record that has this value already is not written again, so it still names the run that wrote it. */
async function writeRecord(
  { shelf, key, value }: RecordWrite,
  run: string,
  { store, clock }: RoutingWriterParts,
): Promise<CallResult> {
  const before = await store.keptRecord(shelf, key);
  if (canonicalJson(before?.value ?? null) === canonicalJson(value)) {
    if (before?.run === run) return { says: 'noted' };
    if (value === null) return { says: 'there was no entry', already: true };
    return { says: `noted by run ${before?.run ?? 'of an earlier version'}`, already: true };
  }
  const at = clock.now();
  await store.writeRecord({ shelf, key, value, run, at }, [
    { at, id: run, kind: 'book', who: 'bot', body: { shelf, key, value } },
  ]);
  return { says: value === null ? 'entry removed' : 'noted' };
}
