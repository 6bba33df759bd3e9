import { HOUR } from '../../src/core/basics/time-units.ts';
import type { NeedrestartAnswer, NodeUpdates, UpdateStatus } from '../../src/core/node-program/node-updates.ts';
import type { Json, NodeCall, PlannedStep } from '../../src/core/plans/plan.ts';
import { countOf } from '../../src/core/text/format.ts';
import { nodeCall } from '../../src/core/verbs/call.ts';

/** After this time the step ends in doubt. The node goes on, since nothing ever ends dpkg. */
const INSTALL_SECONDS = 3 * HOUR;

/**
 * Installs exactly the upgrade that `updates` describes, and waits for its end, also across lost SSH and a restart of
 * the bot. The node refuses if the digest is another by then, or if there is an obstacle. It has no undo.
 */
export function installUpdatesStep(
  cluster: string,
  node: string,
  updates: Pick<NodeUpdates, 'digest' | 'install' | 'remove'>,
): PlannedStep<NodeCall> {
  const args = { digest: updates.digest, run: '{run}' };
  const call = nodeCall({ cluster, node }, 'update.install', args);
  const probe = { kind: 'node-verb', call } as const;
  return {
    name: `install-${node}`,
    says: `Updating ${countOf(updates.install.length + updates.remove.length, 'package')} on ${node}`,
    call,
    probe,
    // The node installs once for each run, however often it is asked.
    repeat: 'refused',
    settle: { probe, seconds: INSTALL_SECONDS },
  };
}

/** What the step of an installation has stored once it has ended, well or not. */
export type InstallOutcome = Pick<UpdateStatus, 'touched' | 'rebootDue' | 'keptConfigs' | 'needrestart'>;

/** Returns undefined if the step has not seen the end of an installation, as when the node refused to begin one. */
export function installOutcomeOf(result: Json | undefined): InstallOutcome | undefined {
  if (result === null || typeof result !== 'object' || !('keptConfigs' in result)) return undefined;
  const { touched, rebootDue, keptConfigs, needrestart } = result;
  return {
    touched: touched !== false,
    rebootDue: typeof rebootDue === 'boolean' ? rebootDue : null,
    keptConfigs: Array.isArray(keptConfigs) ? keptConfigs.map(String) : [],
    needrestart: needrestartAnswerOf(needrestart),
  };
}

function needrestartAnswerOf(stored: Json | undefined): NeedrestartAnswer | null {
  if (stored === null || typeof stored !== 'object' || !('services' in stored)) return null;
  const { services, oldMicrocode, failed } = stored;
  return {
    services: Array.isArray(services) ? services.map(String) : [],
    oldMicrocode: oldMicrocode === true,
    failed: typeof failed === 'string' ? failed : null,
  };
}
