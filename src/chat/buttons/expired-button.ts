import { CLUSTER_OPTION } from '../../commands/registry.ts';
import { type Failure, failure } from '../../core/failure.ts';
import type { StoredOffer } from '../../core/store/store.ts';
import { cardText, commandText } from '../../core/text/card-text.ts';
import { formatCommandLine, holdsSecret } from '../../core/text/format-command-line.ts';

/** Words the refusal of a button that no longer works. */

export const OUTDATED_BUTTON: Failure = failure('changed', {
  what: 'Nothing done: this button is outdated',
  why: 'The message has changed in the meantime',
  next: 'use the buttons the message shows now',
});

/** The message still shows the button, so only typing helps. `visible` are the clusters that may be named to the presser. */
export function expiredButtonFailure(
  { cluster, command, options }: Pick<StoredOffer, 'cluster' | 'command' | 'options'>,
  visible: readonly string[],
  hasSeveralClusters: boolean,
): Failure {
  const { [CLUSTER_OPTION]: _, ...own } = options;
  const shown = Object.entries(own).map(([name, value]) => [
    name,
    value === '' || holdsSecret(formatCommandLine(command, { [name]: value })) ? '…' : value,
  ]);
  if (hasSeveralClusters) shown.push([CLUSTER_OPTION, visible.includes(cluster) ? cluster : '…']);
  return failure('changed', {
    what: 'Nothing done: this button has expired',
    why: 'The buttons of an answer work for an hour',
    next: cardText`if you still want it, type ${commandText(command, Object.fromEntries(shown))}`,
  });
}
