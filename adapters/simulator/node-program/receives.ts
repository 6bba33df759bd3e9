import { isVersionBefore } from '../../../src/core/old-programs/version.ts';
import type { WaitingReceive } from '../cluster/receives.ts';
import { hasNewestRules } from '../cluster/versions.ts';
import type { FactsQuestions } from '../systems/question.ts';
import { badInput, refuse } from './answer.ts';
import type { ProgramConfig, ProgramState, ProgramVerbs } from './call.ts';

/** receive.end and the question `receives`. Tests of older programs lower the version, which takes both away. */

const knowsReceives = ({ version }: ProgramState): boolean => !isVersionBefore(version, '1.17');

export function allowedVerbs(program: ProgramState, { verbs }: ProgramConfig): readonly string[] {
  if (!knowsReceives(program)) return verbs.filter((verb) => verb !== 'receive.end');
  return verbs.includes('guest.adopt') ? [...new Set([...verbs, 'receive.end'])] : verbs;
}

/** An updated sender puts the arguments in an order that 1.17 does not know. */
const recognises = ({ version, world }: ProgramState, { isUnrecognised, node, sender = node }: WaitingReceive) =>
  !isUnrecognised && !(isVersionBefore(version, '1.18') && hasNewestRules(world, world.node(sender)));

const receiveOf = (program: ProgramState, vmid: number) =>
  program.world.receives.waiting.find(
    (one) => one.node === program.node && one.vmid === vmid && recognises(program, one),
  );

const NONE = 'there is no unfinished receive';

export const receiveVerbs = {
  'receive.end': {
    run({ vmid }, { program, beginChange }) {
      const { world, node } = program;
      const receive = receiveOf(program, vmid);
      if (!receive) return { changed: false, evidence: NONE };
      const owner = world.guest(vmid)?.node ?? refuse('not-found', `no node of this cluster has guest ${vmid}`);
      if (owner !== node && !world.quorate(node)) refuse('conflict', `${node} has no quorum`);
      if (owner !== node && world.reaches(node, owner)) refuse('conflict', `${owner} is a member of the cluster`);
      beginChange();
      world.receives.end(node, vmid);
      program.happened('receive.ended', vmid);
      return { changed: true, evidence: `the receive of ${receive.volid} was ended` };
    },
    probe: ({ vmid }, { program }) =>
      receiveOf(program, vmid)
        ? { state: 'absent', evidence: 'the receive still waits' }
        : { state: 'already', evidence: NONE },
  },
} satisfies Partial<ProgramVerbs>;

export const receiveQuestions: FactsQuestions = {
  receives: {
    answer(program) {
      if (!knowsReceives(program))
        badInput('there is no question receives', { reason: 'unknown-question', about: 'receives' });
      const { world, node } = program;
      const own = world.receives.waiting.filter((one) => one.node === node && world.guest(one.vmid)?.node === node);
      const list = (isKnown: boolean) =>
        own.flatMap((one) => (recognises(program, one) === isKnown ? { vmid: one.vmid, volume: one.volid } : []));
      const asksZfs = !isVersionBefore(program.version, '1.18');
      return { state: 'ok', facts: { receives: list(true), ...(asksZfs && { unrecognised: list(false) }) } };
    },
  },
};
