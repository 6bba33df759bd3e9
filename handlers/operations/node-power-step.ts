import type { ApiCall, PlannedStep, Probe } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { MINUTE } from '../../src/core/time-units.ts';

/** Within this time a node has booted and started the guests that it starts by itself. Those with a delay come later. */
const REBOOT_SECONDS = 30 * MINUTE;
const SHUTDOWN_SECONDS = 10 * MINUTE;

type PowerProbe = Extract<Probe, { kind: 'node-power' }>;

/**
 * Reboots a node or shuts it down cleanly. The call has no task and is answered before anything happens (PVE 8.4 and
 * 9.2), so only the state of the node counts. A repeat could hit the node that has just come back. `starts` are the
 * guests that the node starts by itself.
 */
export function nodePowerStep(
  node: string,
  command: 'reboot' | 'shutdown',
  { starts = [], goes, sole }: Partial<Pick<PowerProbe, 'starts' | 'goes' | 'sole'>>,
): PlannedStep<ApiCall> {
  const { want, says, seconds } = powerDetails(node, command);
  let probe: PowerProbe = { kind: 'node-power', node, want, starts };
  if (goes) probe = { ...probe, goes };
  if (sole) probe = { ...probe, sole };
  return {
    name: command,
    says,
    call: { method: 'POST', path: apiPath('nodes', node, 'status'), params: { command } },
    probe,
    repeat: 'never',
    settle: { probe, seconds },
    otherwise: `look at the screen of ${node}: at its console, or through its management card`,
  };
}

function powerDetails(node: string, command: 'reboot' | 'shutdown') {
  if (command === 'shutdown') return { want: 'off', says: `Shutting ${node} down`, seconds: SHUTDOWN_SECONDS } as const;
  return {
    want: 'rebooted',
    says: `Rebooting ${node}, and waiting until it is back`,
    seconds: REBOOT_SECONDS,
  } as const;
}

/** Counts the guests that went down with the node although no plan had named them: they started after the last check. */
export function countUnplannedStops(result: unknown): number {
  if (result === null || typeof result !== 'object' || !('also' in result)) return 0;
  return typeof result.also === 'number' ? result.also : 0;
}

/** Lists the guests that HA was expected to move back to the node, but left where they were. */
export function guestsNotMovedBack(result: unknown): readonly unknown[] {
  if (result === null || typeof result !== 'object' || !('stayed' in result)) return [];
  return Array.isArray(result.stayed) ? result.stayed : [];
}

/** Lists the guests that the node was to start by itself, and that did not run when the wait for them ended. */
export function guestsNotStartedByBoot(result: unknown): readonly unknown[] {
  if (result === null || typeof result !== 'object' || !('notStarted' in result)) return [];
  return Array.isArray(result.notStarted) ? result.notStarted : [];
}
