import { Failed, fail } from '../../src/core/failure.ts';
import type { NodeReader } from '../../src/core/nodes.ts';
import { isNodeCall, type Json, type NodeCall, type PlannedStep } from '../../src/core/plan.ts';
import { MINUTE } from '../../src/core/time-units.ts';
import { nodeProgramStep } from './node-and-record-steps.ts';

/**
 * These steps run a site's script or restart a unit. The node does each once for a run and a target, goes on when the
 * bot is gone, and keeps the result for the probe. Neither can be undone.
 */

/** A container or VM, or without `vmid` the node itself. */
export interface ScriptTarget {
  readonly cluster: string;
  readonly node: string;
  readonly vmid?: number | undefined;
  /** The guest's identity. If it is the MAC address of net0, the node refuses another guest with the same vmid. */
  readonly identity?: string | undefined;
}

export interface ScriptToRun {
  /** The name of its entry in the node's list. */
  readonly name: string;
  readonly text: string;
  /** One for each argument of the entry, in its order. An optional one that is left out is an empty text. */
  readonly values: readonly string[];
  readonly seconds: number;
  readonly isOutputPrivate?: boolean;
}

/** The node needs this long beyond a time limit to reach a VM's agent and to end what hangs. */
const NODE_MARGIN = 3 * MINUTE;
/** This is the node's own limit. By default systemd gives a unit 90 s to stop and 90 s to start. */
const RESTART_SECONDS = 200;

function targetArgs({ vmid, identity }: ScriptTarget): Record<string, Json> {
  if (vmid === undefined) return {};
  const mac = identity?.toUpperCase();
  if (mac !== undefined && /^[0-9A-F]{2}(?::[0-9A-F]{2}){5}$/.test(mac)) return { vmid, mac };
  return { vmid };
}

/** The step fails unless the script ends with exit code 0. Its result is a `SiteScriptResult`. */
export function siteScriptStep(target: ScriptTarget, script: ScriptToRun): PlannedStep {
  const { name, text, values, seconds, isOutputPrivate = false } = script;
  const { cluster, node, vmid } = target;
  const call: NodeCall = {
    cluster,
    node,
    verb: 'script.run',
    args: { ...targetArgs(target), run: '{run}', name, script: text, values: [...values], seconds },
    seconds: seconds + NODE_MARGIN,
    asIs: ['script', 'values'],
    isOutputPrivate,
  };
  const place = vmid === undefined ? `on ${node}` : `in ${vmid}`;
  return nodeProgramStep(call, {
    name: `script-${vmid ?? node}`,
    says: `Running ${name} ${place}`,
    byHand: [`ssh root@${node} ls -lt /var/lib/bascule-node/runs`],
  });
}

/** The step fails, with systemd's cause, unless the unit is active afterwards and still is three seconds later. */
export function unitRestartStep(target: ScriptTarget & { readonly vmid: number }, unit: string): PlannedStep {
  const { cluster, node, vmid } = target;
  const call: NodeCall = {
    cluster,
    node,
    verb: 'unit.restart',
    args: { ...targetArgs(target), run: '{run}', unit },
    seconds: RESTART_SECONDS + NODE_MARGIN,
  };
  return nodeProgramStep(call, { name: `restart-${vmid}-${unit}`, says: `Restarting ${unit} in ${vmid}` });
}

/** Refuses, and says what root must do, if a node's program is too old for the verb or its config lacks it. */
export async function requireListedVerb(nodes: NodeReader, node: string, verb: string, what: string): Promise<void> {
  const { version, known, verbs } = await nodes.hello(node);
  const allow = `bascule setup node --allow | ssh root@${node} sh`;
  if (!known.includes(verb))
    fail('unavailable', {
      what,
      why: `The program on ${node} is ${version}, and this needs 1.7.0`,
      next: `an admin runs: bascule node update ${node}, then: ${allow}`,
    });
  if (!verbs.includes(verb))
    fail('forbidden', { what, why: `${node} does not allow ${verb}`, next: `an admin runs: ${allow}` });
}

/**
 * Asks the nodes whether they would do these steps, so that a plan is refused before anybody approves it: for an entry
 * that is missing or stale, a value, a guest that is stopped, or a VM whose agent is silent.
 */
export async function requireNodesAllow(steps: readonly PlannedStep[], nodes: NodeReader, what: string): Promise<void> {
  const calls = steps.map(({ call }) => call).filter(isNodeCall);
  await Promise.all(
    calls.map(async (call) => {
      await requireListedVerb(nodes, call.node, call.verb, what);
      try {
        await nodes.dryRun(call);
      } catch (error) {
        if (!(error instanceof Failed)) throw error;
        const { kind, why, next } = error.failure;
        fail(kind, { what, why: `${call.node}: ${why}`, next }, error);
      }
    }),
  );
}
