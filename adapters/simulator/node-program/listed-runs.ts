import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { fault, refuse, visibleBytes } from './answer.ts';
import type { ProgramCall, ProgramState } from './call.ts';
import { localConfig, mustRun } from './guest.ts';
import { assertVmReachable } from './guest-agent.ts';

/** What `script.run` and the verbs for units share: where they run, and that they run once. */

export interface RunTarget {
  /** `CT 103`, `VM 200`, or the name of the node. */
  readonly name: string;
  readonly guest?: SimulatedGuest;
}

export function failNotListed({ program }: ProgramCall, what: string, why: string): never {
  return fault('forbidden', what, why, `an admin runs: bascule setup node --allow --node ${program.node}`);
}

/** Ends the call unless a script could be started there now. */
export function reachableTarget(
  call: ProgramCall,
  { vmid, mac }: { vmid?: number; mac?: string },
  what: string,
): RunTarget {
  const { world, node } = call.program;
  if (vmid === undefined) return { name: node };
  if (localConfig(call, vmid)) return { name: `CT ${vmid}`, guest: mustRun(call, vmid, mac).guest };
  const guest = world.guest(vmid);
  if (guest?.node !== node) return refuse('not-found', `guest ${vmid} is not on this node`);
  assertVmReachable(guest, mac, what);
  return { name: `VM ${vmid}`, guest };
}

/** Keeps the last 16 KiB. */
export function lastOutput(text: string) {
  const bytes = Buffer.from(text).toString('latin1');
  const cut = bytes.length > 16_384;
  const tail = cut ? bytes.slice(-16_384).replace(/^[\x80-\xbf]{1,3}/, '') : bytes;
  return { text: visibleBytes(tail, 20_000), bytes: bytes.length, cut };
}

/** What the probe says of each run that a node has begun. */
const runsOf = cachePerObject((_: ProgramState) => new Map<string, object>());

interface RunKey {
  readonly run: string;
  readonly vmid?: number;
}

const keyOf = ({ run, vmid }: RunKey, subject: string): string => `${run}+${vmid ?? 'node'}+${subject}`;

export function onceForRun<Answer>(
  { program, beginChange }: ProgramCall,
  args: RunKey,
  subject: string,
  work: () => { readonly worked: boolean; readonly answer: Answer },
): Answer {
  beginChange();
  const runs = runsOf(program);
  const key = keyOf(args, subject);
  if (runs.has(key)) refuse('conflict', 'it was already started under this id');
  // This stays if the work is refused.
  runs.set(key, { state: 'partial', evidence: 'it was begun and refused' });
  const { worked, answer } = work();
  runs.set(key, { state: worked ? 'done' : 'partial', evidence: 'the node has its result', answer });
  return answer;
}

/** Ends a run whose guest agent has forgotten it, as after a restart of the agent or the VM. */
export function loseResultOfRun({ program }: ProgramCall, args: RunKey, subject: string, target: string): never {
  const why = 'no result came back: its guest agent no longer knows the script, as after a restart';
  runsOf(program).set(keyOf(args, subject), { state: 'unknown', evidence: why });
  return fault('in-doubt', `the result in ${target} is UNKNOWN`, why, `check it in ${target}`);
}

export function probeOfRun({ program }: ProgramCall, args: RunKey, subject: string): object {
  return runsOf(program).get(keyOf(args, subject)) ?? { state: 'absent', evidence: 'the node has not begun it' };
}
