import { adviceOf, nextStep } from '../../core/alerts/advice.ts';
import type { CardText, CommandOffer } from '../../core/chat/card.ts';
import { cardTextParts, isCommandPart } from '../../core/text/card-text.ts';
import { KEEP_THE_CHANGES } from '../../monitoring/detectors/ha/lost-changes-advice.ts';
import type { IncidentMessagesParts } from '../parts.ts';

type Parts = Pick<IncidentMessagesParts, 'isChange'>;

const mutes = ({ command }: CommandOffer): boolean => command === 'alert snooze' || command === 'alert silence';

/** A button that only shows something is no cure, unless the alert has marked it as the step to take first. */
export const isCure = (offer: CommandOffer, { isChange }: Parts): boolean =>
  !mutes(offer) && !offer.isInDetails && (offer.style === 'primary' || isChange?.(offer.command) === true);

/**
 * Puts the cures first, in their own order, and muting behind Details. Call it last: where the set-up or a check has taken
 * the cure away, muting stays in sight.
 */
export function withCureFirst<Offer extends CommandOffer>(offers: readonly Offer[], parts: Parts): readonly Offer[] {
  const cures = offers.filter((offer) => isCure(offer, parts));
  if (cures.length === 0) return offers;
  const others = offers.filter((offer) => !cures.includes(offer));
  return [...cures, ...others.map((offer) => (mutes(offer) ? { ...offer, isInDetails: true } : offer))];
}

export function onlyNames(line: CardText, { command }: CommandOffer): boolean {
  const parts = cardTextParts(adviceOf(line)?.says ?? []).filter((part) => part !== '');
  return parts.length > 0 && parts.every((part) => isCommandPart(part) && part.command === command);
}

/** The command behind “Keep lost changes” is for pagers and threads, which lack that button. */
export function withoutKeepCommand(line: CardText, offers: readonly CommandOffer[]): CardText[] {
  const isRepeated = [offers, cardTextParts(line).filter(isCommandPart)].every((all) =>
    all.some((one) => one.command === 'replication keep'),
  );
  const advice = adviceOf(line);
  if (!isRepeated || (advice && advice.id !== 'keep-off')) return [line];
  return advice ? [nextStep({ ...advice, says: `${KEEP_THE_CHANGES}.` })] : [];
}
