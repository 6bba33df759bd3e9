import { z } from 'zod';
import type { Clock } from '../../src/core/clock.ts';
import type { ProbeAnswer } from '../../src/core/cluster.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import type { NodeProgramTransport, NodeWriter } from '../../src/core/nodes.ts';
import type { Json, NodeCall } from '../../src/core/plan.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { MINUTE } from '../../src/core/time-units.ts';
import { EndedBadly } from './allowance-answers.ts';
import { withUploadProgress } from './archive-stream.ts';
import { isChangingVerb, isRepeatableVerb, readChangeAnswer, ScriptFailed } from './change-answers.ts';
import { logRestoreProgress } from './restore-progress.ts';
import { interpretInstallProbe } from './update-probe.ts';

const probeSchema = z.object({
  state: z.enum(['done', 'already', 'absent', 'running', 'partial', 'unknown']),
  evidence: z.string().transform((text) => truncate(visibleLine(text), 500)),
  /** What the call itself has answered, where the node keeps that. */
  answer: z.json().optional(),
});

/** All changes over SSH to the nodes of a cluster go through this writer. */
export function nodeWriter(ssh: NodeProgramTransport, cluster: string, clock: Clock): NodeWriter {
  function assertCanSend(call: NodeCall): void {
    if (call.cluster !== cluster) throw notDone(call, `it is for another cluster (${call.cluster})`);
    if (!isChangingVerb(call.verb)) throw notDone(call, 'this Bascule knows no such change');
  }
  return {
    async send(call, run, onLog, archive) {
      assertCanSend(call);
      const { node, verb, args, seconds } = call;
      const progress = new AbortController();
      // It is not awaited: it never throws, and it logs nothing after the abort.
      if (verb === 'file.restore' && onLog) void logRestoreProgress(ssh, call, run, clock, onLog, progress.signal);
      try {
        let upload = archive;
        if (archive && onLog) upload = withUploadProgress(archive, Number(args['bytes']), clock, onLog);
        const answer = await ssh.ask(
          node,
          { verb, mode: 'run', id: run, args },
          { seconds: seconds ?? MINUTE },
          upload,
        );
        return readChangeAnswer(answer, call);
      } catch (error) {
        if (error instanceof ScriptFailed || error instanceof EndedBadly) for (const line of error.log) onLog?.(line);
        throw error;
      } finally {
        progress.abort();
      }
    },
    async probe(call, run) {
      assertCanSend(call);
      const { node, verb, args } = call;
      // Where a call is given more time, as in a VM, looking is slow too.
      const seconds = (call.seconds ?? 0) > MINUTE ? 2 * MINUTE : MINUTE;
      const told = await ssh.ask(node, { verb, mode: 'probe', id: run, args }, { looks: true, seconds });
      if (verb === 'update.install') return interpretInstallProbe(node, told);
      const answer = probeSchema.safeParse(told);
      if (!answer.success) return { state: 'unknown', evidence: `${node} does not tell what became of ${verb}` };
      if (answer.data.answer !== undefined) return probeByKeptAnswer(answer.data.answer, call);
      return interpretProbe(verb, answer.data);
    },
  };
}

/** The step ends as it would have if the answer had not been lost. */
function probeByKeptAnswer(answer: Json, call: NodeCall): ProbeAnswer {
  try {
    const { says = 'OK', log, result } = readChangeAnswer(answer, call);
    return { state: 'done', evidence: says, log, result };
  } catch (error) {
    if (error instanceof EndedBadly)
      return { state: 'partial', evidence: error.failure.why, log: error.log, result: error.result };
    if (error instanceof Failed) return { state: 'unknown', evidence: error.failure.why };
    throw error;
  }
}

/** Says what the answer to a probe means for the step. */
function interpretProbe(verb: string, { state, evidence }: z.output<typeof probeSchema>): ProbeAnswer {
  // There is no task to follow, so the step goes on probing for as long as the call may take.
  if (state === 'running' && (verb === 'script.run' || verb === 'unit.restart')) return { state: 'unknown', evidence };
  // A copy under way and one that was cut off look alike.
  if ((verb === 'file.restore' || verb === 'file.unpack') && state === 'partial') return { state: 'unknown', evidence };
  if (isRepeatableVerb(verb) && (state === 'already' || state === 'partial')) return { state, evidence, again: true };
  return { state, evidence };
}

function notDone({ verb, node }: NodeCall, why: string): Failed {
  return new Failed(
    failure('internal', { what: `${verb} was not done on ${node}`, why, next: 'please report this', sent: 'no' }),
  );
}
