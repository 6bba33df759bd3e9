import { DAY, HOUR, toMs } from '../basics/time-units.ts';
import type { Clock } from '../clock.ts';
import type { ClusterConnection } from '../cluster/cluster.ts';
import type { NodeReader } from '../node-program/nodes.ts';
import type { NodeAnswer, NodeQuestions } from '../systems/systems.ts';
import { within } from '../waiting/within.ts';
import { isVersionBefore } from './version.ts';

/** The other questions of the same call must not wait long for an API that hangs. */
const GUARD_WAIT_MS = toMs(5);

/**
 * A node program from before 1.16.0 starts `qm` when a guest agent is busy, and that can make a thaw fail just as the API
 * can. So its questions to agents pass the API's guard.
 */
export function withGuardedAgents(
  reader: NodeReader,
  cluster: Pick<ClusterConnection, 'whyLeaveAgentAlone'>,
  clock: Clock,
): NodeReader {
  const seen = new Map<string, { readonly isOld: boolean; readonly at: number }>();
  async function isOld(node: string): Promise<boolean> {
    const last = seen.get(node);
    if (last && Math.abs(clock.now() - last.at) < toMs(last.isOld ? HOUR : DAY)) return last.isOld;
    const isOld = isVersionBefore((await reader.hello(node)).version, '1.16');
    seen.set(node, { isOld, at: clock.now() });
    return isOld;
  }

  async function askOldProgram(node: string, { filesystems, vmaddresses, ...others }: NodeQuestions) {
    const whyNot = async (vmid: number) => {
      const asked = cluster.whyLeaveAgentAlone(node, vmid).then((why) => ({ why }));
      return ((await within(GUARD_WAIT_MS, asked)) ?? { why: 'the API does not say whether that is safe' }).why;
    };
    const vmids = (filesystems?.['vmids'] ?? []) as readonly number[];
    const [noAddresses, reasons] = await Promise.all([
      vmaddresses && whyNot(Number(vmaddresses['vmid'])),
      Promise.all(vmids.map(whyNot)),
    ]);
    const safe = vmids.filter((_, index) => reasons[index] === undefined);
    const questions: NodeQuestions = {
      ...others,
      ...(safe.length > 0 && { filesystems: { vmids: safe } }),
      ...(vmaddresses && !noAddresses && { vmaddresses }),
    };
    const answers: Record<string, NodeAnswer> =
      Object.keys(questions).length > 0 ? { ...(await reader.systemFacts(node, questions)) } : {};
    if (noAddresses) answers['vmaddresses'] = { state: 'failed', why: `its guest agent was not asked: ${noAddresses}` };
    const told = safe.length > 0 ? answers['filesystems'] : ({ state: 'ok', facts: { vms: [] } } as const);
    if (filesystems && told?.state === 'ok') {
      const skipped = vmids.filter((vmid) => !safe.includes(vmid)).map((vmid) => ({ vmid, state: 'skipped' }));
      answers['filesystems'] = { state: 'ok', facts: { vms: [Object(told.facts).vms, skipped].flat(), usesQm: true } };
    }
    return answers;
  }

  return {
    ...reader,
    async systemFacts(node, questions) {
      const isForAgents = reader.has(node) && ('filesystems' in questions || 'vmaddresses' in questions);
      return isForAgents && (await isOld(node)) ? askOldProgram(node, questions) : reader.systemFacts(node, questions);
    },
  };
}
