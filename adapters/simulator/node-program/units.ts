import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { shortUnitName, type UnitUse, unitsAllowedIn } from '../../../src/core/node-program/node-allowances.ts';
import type { RawVerbAnswer, VerbArgs } from '../../../src/core/verbs/index.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import { containerServicesOf } from '../systems/services.ts';
import { reviveSitesOf } from '../systems/web.ts';
import { fault } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { failNotListed, lastOutput, onceForRun, probeOfRun, reachableTarget } from './listed-runs.ts';

/** `unit.restart` and `unit.log`. A restart mends a unit that has failed or was stopped, but not one that loops. */

/** The lines of each unit's journal in a guest, by the unit's short name. A unit without any gets made-up ones. */
export const unitJournalsOf = cachePerObject((_: SimulatedGuest) => new Map<string, string[]>());

function stateOf(guest: SimulatedGuest, unit: string) {
  const { units } = containerServicesOf(guest);
  return units.get(shortUnitName(unit)) ?? units.get(`${shortUnitName(unit)}.service`) ?? 'running';
}

function reachUnit(args: VerbArgs<'unit.restart' | 'unit.log'>, use: UnitUse, call: ProgramCall, what: string) {
  const { vmid, unit } = args;
  if (!unitsAllowedIn({ units: call.config.units ?? [] }, vmid, use).includes(shortUnitName(unit)))
    failNotListed(call, what, `this node does not list the unit ${unit} under ${use} for guest ${vmid}`);
  const { name, guest } = reachableTarget(call, args, what);
  if (!guest) throw new Error(`${name} is no guest`);
  const mustHaveUnit = () => {
    if (!containerServicesOf(guest).hasSystemd)
      fault('unavailable', what, `${name} has no systemd that answers`, `check it in ${name}`);
    if (stateOf(guest, unit) === 'missing') fault('not-found', what, `${name} has no unit ${unit}`, 'check its name');
  };
  return { guest, mustHaveUnit };
}

function journalLine({ program }: ProgramCall, text: string): string {
  return `${new Date(program.world.clock.now()).toISOString().slice(0, 19)}+0000 systemd[1]: ${text}`;
}

function journalOf(call: ProgramCall, guest: SimulatedGuest, unit: string): string[] {
  const service = `${shortUnitName(unit)}.service`;
  const written = unitJournalsOf(guest).get(shortUnitName(unit)) ?? [journalLine(call, `Started ${service}.`)];
  if (!['failed', 'looping'].includes(stateOf(guest, unit))) return written;
  return [
    ...written,
    journalLine(call, `${service}: Main process exited, code=exited, status=1/FAILURE`),
    journalLine(call, `${service}: Failed with result 'exit-code'.`),
  ];
}

function restartUnit(args: VerbArgs<'unit.restart'>, call: ProgramCall) {
  const { vmid, unit } = args;
  const short = shortUnitName(unit);
  const { guest, mustHaveUnit } = reachUnit(args, 'restart', call, `${unit} was not restarted`);
  return onceForRun<RawVerbAnswer<'unit.restart'>>(call, args, `unit+${unit}`, () => {
    mustHaveUnit();
    call.program.happened('unit.restart', `${vmid}/${unit}/${args.run}`);
    const started = journalLine(call, `Started ${short}.service.`);
    unitJournalsOf(guest).set(short, [...journalOf(call, guest, unit), started]);
    if (stateOf(guest, unit) === 'looping') {
      const why = 'it is activating (auto-restart), with the result exit-code and exit code 1';
      return { worked: false, answer: { unit, active: false, why } };
    }
    for (const key of [short, `${short}.service`]) containerServicesOf(guest).units.delete(key);
    reviveSitesOf(call.program, guest, short);
    return { worked: true, answer: { unit, active: true, why: null } };
  });
}

function readUnitLog(args: VerbArgs<'unit.log'>, call: ProgramCall) {
  const { unit, lines } = args;
  const { guest, mustHaveUnit } = reachUnit(args, 'log', call, `the log of ${unit} was not read`);
  mustHaveUnit();
  const last = journalOf(call, guest, unit).slice(-lines);
  return { unit, output: lastOutput(last.map((line) => `${line}\n`).join('')) };
}

export const unitVerbs = {
  'unit.restart': { run: restartUnit, probe: (args, call) => probeOfRun(call, args, `unit+${args.unit}`) },
  'unit.log': { run: readUnitLog },
} satisfies Partial<ProgramVerbs>;
