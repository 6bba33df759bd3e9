import type { Call, PlannedStep, Probe } from '../plan.ts';
import { apiPath } from './operations.ts';

/** Seconds after which a node that boots has started what it starts by itself; guests with a delay come later. */
const BOOT = 1800;

interface Starts {
  readonly starts?: readonly number[];
}

/**
 * Reboots or shuts a node down in order. The call has no task and is answered before anything happens (PVE 8.4 and
 * 9.2); what counts is the node itself. A second one could hit the node that has just come back. `starts`: guests that
 * the node starts by itself.
 */
export function nodePowerStep(
  node: string,
  command: 'reboot' | 'shutdown',
  { starts = [], goes, sole }: Pick<Extract<Probe, { kind: 'node-power' }>, 'goes' | 'sole'> & Starts,
): PlannedStep<Call> {
  const reboots = command === 'reboot';
  const more = { ...(goes ? { goes } : {}), ...(sole ? { sole } : {}) };
  const probe: Probe = { kind: 'node-power', node, want: reboots ? 'rebooted' : 'off', starts, ...more };
  return {
    name: command,
    says: reboots ? `Rebooting ${node}, and waiting until it is back` : `Shutting ${node} down`,
    call: { method: 'POST', path: apiPath('nodes', node, 'status'), params: { command } },
    probe,
    repeat: 'never',
    settle: { probe, seconds: reboots ? BOOT : 600 },
    otherwise: `look at the screen of ${node}: at its console, or through its management card`,
  };
}

/** How many guests went down with the node that no plan had named: they were started after the last check. */
export function unnamedDown(result: unknown): number {
  const also = result !== null && typeof result === 'object' && 'also' in result ? result.also : 0;
  return typeof also === 'number' ? also : 0;
}

/** The guests that HA was expected to bring home, and left where they were. */
export function stayedAway(result: unknown): readonly unknown[] {
  const stayed = result !== null && typeof result === 'object' && 'stayed' in result ? result.stayed : [];
  return Array.isArray(stayed) ? stayed : [];
}
