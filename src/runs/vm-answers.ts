import { z } from 'zod';
import type { Clock } from '../core/clock.ts';
import type { ClusterWriter, ProbeAnswer, StepTrace } from '../core/cluster.ts';
import { Failed } from '../core/failure.ts';
import type { NodeReader } from '../core/nodes.ts';
import type { Probe, VmPingResult } from '../core/probe.ts';
import { toMs } from '../core/time-units.ts';

interface PingParts {
  readonly writer: Pick<ClusterWriter, 'probe'>;
  readonly nodes: Pick<NodeReader, 'systemFacts'>;
  readonly clock: Pick<Clock, 'now'>;
}

const pingsSchema = z.tuple([z.object({ result: z.string() })]);

/**
 * Cloud images mostly lack the guest agent, so the API cannot tell whether a VM has booted, and its node pings it. A VM
 * that runs has started, also if a firewall drops pings. So when the time is up, the result says what was seen.
 */
export async function probeVmAnswers(
  { node, vmid, address, seconds }: Extract<Probe, { kind: 'vm-answers' }>,
  trace: StepTrace,
  { writer, nodes, clock }: PingParts,
): Promise<ProbeAnswer> {
  const running = await writer.probe({ kind: 'guest-running', node, type: 'qemu', vmid, want: true }, trace);
  if (running.state !== 'done' && running.state !== 'already') return running;
  const result = await pingFrom(node, address, nodes);
  if (result.ping !== 'silent' || clock.now() >= trace.intentAt + toMs(seconds)) return { ...running, result };
  return { state: 'absent', evidence: `${running.evidence}, and does not answer at ${address} yet`, underWay: true };
}

async function pingFrom(node: string, address: string, nodes: PingParts['nodes']): Promise<VmPingResult> {
  try {
    const { pings } = await nodes.systemFacts(node, { pings: { to: [{ address }] } });
    if (pings?.state !== 'ok') return { ping: 'not-asked', why: pings?.why ?? `${node} gave no answer` };
    const [answer] = pingsSchema.safeParse(pings.facts).data ?? [];
    if (!answer) return { ping: 'not-asked', why: `the answer of ${node} cannot be read` };
    return { ping: answer.result === 'ok' ? 'answered' : 'silent' };
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return { ping: 'not-asked', why: error.failure.why };
  }
}
