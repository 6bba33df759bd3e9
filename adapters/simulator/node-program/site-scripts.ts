import { hash } from 'node:crypto';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { isAmongGuests, whyValueIsRefused } from '../../../src/core/node-program/node-allowances.ts';
import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import { fault } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { failNotListed, lastOutput, loseResultOfRun, onceForRun, probeOfRun, reachableTarget } from './listed-runs.ts';
import { simulateScript } from './script.ts';

/** `script.run` runs a script of the site, as its entry in `siteScripts` allows it. */

export interface SimulatedScriptRun {
  readonly world: World;
  readonly node: string;
  /** It is undefined when the script runs on the node itself. */
  readonly guest: SimulatedGuest | undefined;
  readonly values: readonly string[];
}

export interface SimulatedScriptEnd {
  readonly output: string;
  /** The default is 0. */
  readonly exit?: number;
  /** `late` is a script that hangs until its time limit, and `flood` one that prints without end. The result of a `lost` one never comes. */
  readonly end?: 'exit' | 'late' | 'flood' | 'lost';
}

/**
 * What each script prints and does in a world, by its name. A script that is not here does what its `echo` and `exit`
 * say, with `$1` to `$9` filled in. None is ever really run.
 */
export const simulatedScriptsOf = cachePerObject(
  (_: World) => new Map<string, (run: SimulatedScriptRun) => SimulatedScriptEnd>(),
);

function playText(text: string, values: readonly string[]): SimulatedScriptEnd {
  const { exit, stdout, stderr } = simulateScript(text);
  const printed = stdout + stderr.replace(/^\+ .*\n/gm, '');
  return { exit, output: printed.replace(/\$([1-9])/g, (_, place: string) => values[Number(place) - 1] ?? '') };
}

type RunArgs = VerbArgs<'script.run'>;

function mustBeListed({ name, vmid, seconds, values }: RunArgs, sha256: string, call: ProgramCall, what: string): void {
  const refuse = (why: string) => failNotListed(call, what, why);
  const entry =
    call.config.siteScripts?.find((one) => one.name === name) ?? refuse(`this node does not list the script ${name}`);
  if (entry.sha256 !== sha256)
    refuse(`the script ${name} has changed since this node listed it: its SHA-256 is ${sha256}, not ${entry.sha256}`);
  if (vmid === undefined && !entry.node) refuse(`this node does not allow ${name} on the node itself`);
  if (vmid !== undefined && !isAmongGuests(entry.guests, vmid))
    refuse(`this node does not allow ${name} in guest ${vmid}`);
  if (seconds > entry.seconds) refuse(`this node allows ${name} ${entry.seconds} s, not ${seconds}`);
  if (entry.args.length !== values.length)
    refuse(`this node lists ${name} with ${entry.args.length} values, not ${values.length}`);
  for (const [place, argument] of entry.args.entries()) {
    const why = whyValueIsRefused(argument, values[place] ?? '');
    const next = 'give another, or an admin changes siteScripts in /etc/bascule-node.json';
    if (why !== undefined) fault('forbidden', what, `the value of ${argument.name} ${why}`, next);
  }
}

function runScript(args: RunArgs, call: ProgramCall) {
  const { name, values } = args;
  const { program } = call;
  const what = `the script ${name} was not run`;
  const sha256 = hash('sha256', args.script);
  mustBeListed(args, sha256, call, what);
  const { guest, name: target } = reachableTarget(call, args, what);
  return onceForRun(call, args, `script+${name}`, () => {
    program.happened('script.run', `${args.vmid ?? program.node}/${name}/${args.run}`);
    const run = { world: program.world, node: program.node, guest, values };
    const ended = simulatedScriptsOf(program.world).get(name)?.(run) ?? playText(args.script, values);
    const { end = 'exit', output } = ended;
    if (end === 'lost') loseResultOfRun(call, args, `script+${name}`, target);
    const exit = end === 'exit' ? (ended.exit ?? 0) : null;
    const seconds = end === 'late' ? args.seconds : 0;
    return { worked: exit === 0, answer: { sha256, end, exit, seconds, output: lastOutput(output) } };
  });
}

export const siteScriptVerbs = {
  'script.run': { run: runScript, probe: (args, call) => probeOfRun(call, args, `script+${args.name}`) },
} satisfies Partial<ProgramVerbs>;
