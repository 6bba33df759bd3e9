import { guestsCalled } from '../../access/pick-guest.ts';
import { describeNowhere } from '../../core/alerts/guests-nowhere.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { termsOfSelection } from '../../core/commands/guest-selection.ts';
import { Failed, failure } from '../../core/failure.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { joinText } from '../../core/text/parts.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import type { CommandInvocation } from '../dispatch/invocation.ts';

/** "No guest was found" would make a guest that is only set aside look destroyed. Returns the error to throw. */
export async function explainGuestNowhere(
  error: unknown,
  { ask, parsed: { command, options }, person }: Pick<CommandInvocation, 'ask' | 'parsed' | 'person'>,
  contexts: HandlerContexts,
): Promise<unknown> {
  const wanted = options['vmid'];
  if (!(error instanceof Failed) || error.failure.kind !== 'not-found' || wanted === undefined) return error;
  // These are the two ways themselves, and their refusals say what they lack.
  if (/^(ct |vm )?(restore|recover)$/.test(command.name)) return error;
  const alerts = contexts.alerts(person, ask.place);
  const clusters = contexts.visibleClusters(person, ask.place);
  const all = (await Promise.all(clusters.map((cluster) => alerts.guestsNowhere(cluster)))).flat();
  const meant = termsOfSelection(wanted).flatMap((term) => guestsCalled(all, term));
  if (meant.length === 0) return error;
  const what = `${shownCommandName(command)} ${WAS_NOT_RUN}`;
  return new Failed(failure('conflict', { what, why: joinText(describeNowhere(meant), '\n'), next: '' }), {
    cause: error,
  });
}
