import { guestsCalled } from '../../access/pick-guest.ts';
import { describeNowhere } from '../../core/alerts/guests-nowhere.ts';
import { shownCommandName } from '../../core/commands/command.ts';
import { termsOfSelection } from '../../core/commands/guest-selection.ts';
import { Failed, failure } from '../../core/failure.ts';
import { WAS_NOT_RUN } from '../../core/text/common-words.ts';
import { joinText } from '../../core/text/parts.ts';
import type { ChatParts } from '../dependencies.ts';
import type { HandlerContexts } from '../dispatch/handler-contexts.ts';
import type { CommandInvocation } from '../dispatch/invocation.ts';
import { visibleLastSeen } from '../targets/cluster-contents.ts';

/** "No guest was found" would make a guest that is only set aside look destroyed. Returns the error to throw. */
export async function explainGuestNowhere(
  error: unknown,
  { ask, cluster, parsed, person }: Pick<CommandInvocation, 'ask' | 'cluster' | 'parsed' | 'person'>,
  contexts: HandlerContexts,
  parts: ChatParts,
): Promise<unknown> {
  const { command, options } = parsed;
  const wanted = options['vmid'];
  if (!(error instanceof Failed) || error.failure.kind !== 'not-found' || wanted === undefined) return error;
  // These are the two ways themselves, and their refusals say what they lack.
  if (/^(ct |vm )?(restore|recover)$/.test(command.name)) return error;
  const alerts = contexts.alerts(person, ask.place);
  const clusters = contexts.visibleClusters(person, ask.place);
  const all = (await Promise.all(clusters.map((name) => alerts.guestsNowhere(name)))).flat();
  if (all.length === 0) return error;
  // Numbers and names repeat from cluster to cluster. If this one has such a guest, something else was not found.
  const here = cluster === undefined ? undefined : await visibleLastSeen(cluster, { person, place: ask.place }, parts);
  const meant = termsOfSelection(wanted)
    .filter((term) => guestsCalled(here?.guests ?? [], term).length === 0)
    .flatMap((term) => guestsCalled(all, term));
  if (meant.length === 0) return error;
  const what = `${shownCommandName(command)} ${WAS_NOT_RUN}`;
  return new Failed(failure('conflict', { what, why: joinText(describeNowhere(meant), '\n'), next: '' }), {
    cause: error,
  });
}
