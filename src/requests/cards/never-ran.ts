import type { CommandOffer } from '../../core/chat/card.ts';
import { optionsForAnybody } from '../../core/plans/people-of-plan.ts';
import { optionsWithNotesAs } from '../../core/plans/private-options.ts';
import { isClosedAsUnknown, type RequestRecord } from '../../core/plans/request.ts';
import { memberGuests, sameRequestFor } from '../../core/plans/some-guests.ts';
import { formatCommandLine } from '../../core/text/format-command-line.ts';
import { isRemovalByPerson, typedEndOf } from '../waiting-time.ts';

/** What the cards of requests that never ran have in common. */

export const isExpiredRemoval = (request: RequestRecord): boolean =>
  request.state === 'expired' && !isClosedAsUnknown(request) && isRemovalByPerson(request);

export function whatIsLeft(request: RequestRecord): readonly string[] {
  if (isClosedAsUnknown(request)) return request.left;
  if (!isExpiredRemoval(request)) return ['Nothing was changed.'];
  return ['Nothing was changed. The access is still there, unless something else has ended it.'];
}

export const hasOutlivedItsEnd = (request: RequestRecord): boolean => typedEndOf(request) <= (request.endedAt ?? 0);

/** The same request for the same guests and people, whoever makes it. */
export function repeatOf(request: RequestRecord): ReturnType<typeof sameRequestFor> {
  const { command, plan } = request;
  const [guests, options] = [memberGuests(plan), optionsForAnybody(request)];
  return guests ? sameRequestFor(guests, options) : { command, options, line: formatCommandLine(command, options) };
}

/** A form asks anew for each empty option: for a time that has passed, and for what somebody saw of a node. */
export function offersToAskAgain(request: RequestRecord): CommandOffer[] {
  const { endedAt = 0, plan } = request;
  const { command, options: typed } = repeatOf(request);
  const options = { ...typed };
  if (hasOutlivedItsEnd(request)) options['until'] = '';
  if (options['seen'] && request.command.endsWith(' recover')) options['seen'] = '';
  const again = { label: 'Ask again', command, options };
  if (!plan.at) return [again];
  // Anybody in the channel can open this form, so it asks anew for notes too.
  const inForm = { ...optionsWithNotesAs(again, ''), at: '' };
  const otherTime = { label: 'Ask for another time', command, options: inForm };
  if (endedAt < plan.at.epochMs) return [again, otherTime];
  const { at: _, ...withoutTime } = options;
  return [{ label: 'Ask again for now', command, options: withoutTime }, otherTime];
}
