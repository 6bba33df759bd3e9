import { type Command, shownCommandName } from '../../core/commands/command.ts';
import { fail } from '../../core/failure.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';

/** Reasons, other than a policy's no, for which a command is not run. Each function throws Failed. */

/** These actions only ever stop something, so they have to work while a chat platform cannot say who has which role. */
const STOPPING_ACTIONS: ReadonlySet<string> = new Set(['deny', 'run.cancel', 'readonly.on']);

/** A policy that forbids by role cannot apply to a role that nobody could look up, so nothing is changed until it is known. */
export function assertRolesKnownUnlessStopping(command: Command, doubt: string | undefined): void {
  if (doubt && !STOPPING_ACTIONS.has(command.action)) failRolesUnknown(command, doubt);
}

export function failRolesUnknown(command: Command, doubt: string): never {
  return fail('unavailable', {
    what: `${shownCommandName(command)} ${WAS_NOT_RUN}: your roles are unknown`,
    why: doubt,
    next: 'try again in a minute; if the problem persists, ask an admin to check the groups of these roles in the config',
  });
}

export function failReasonMissing(command: Command): never {
  return fail('bad-input', {
    what: `${shownCommandName(command)} ${WAS_NOT_RUN}: it needs a reason`,
    why: 'A policy requires a reason for this command',
    next: 'add reason:"…"',
    parameters: { reason: 'A policy asks for a reason' },
  });
}

export function failAlertCoversHiddenGuests(command: Command): never {
  return fail('forbidden', {
    what: `${shownCommandName(command)} ${WAS_NOT_RUN}: this alert is not only about your guests`,
    why: 'This would also stop the reminders for what you may not see',
    next: cardText`ask somebody who sees all of it; or silence your own guest: ${commandText('alert silence', { vmid: '…' })}`,
  });
}

export function failIncidentMissing({ name }: Command): never {
  return fail('internal', { what: `${name} ${WAS_NOT_RUN}`, why: 'it names no incident', next: 'please report this' });
}

/** The policies were asked about one request, so a control command must not reach any other. */
export function assertIsJudgedRequest(targetId: string, judgedId: string): void {
  if (targetId === judgedId) return;
  fail('internal', {
    what: `Nothing was done to ${targetId}`,
    why: `the policies were asked about ${judgedId}`,
    next: 'please report this',
  });
}
