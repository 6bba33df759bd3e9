import { currentSecret, readReplacedSecrets } from './storage.ts';
import type { SecretPlace, SecretTrial } from './types.ts';

/** A 403 proves nothing: it may come from a firewall, or be about one right of a token that is valid. */
export function trialFromStatus(where: string, { status, error }: { status: number; error?: string }): SecretTrial {
  if (status >= 200 && status < 300) return { where, state: 'accepted' };
  return { where, state: status === 401 ? 'refused' : 'unknown', why: error ?? `HTTP ${status}` };
}

export const isAcceptedTrial = ({ state }: SecretTrial): boolean => state === 'accepted';

export function whyNotAccepted(trials: readonly SecretTrial[]): string | undefined {
  if (trials.some(isAcceptedTrial)) return undefined;
  const sentences = trials.map(({ where, state, why }) => {
    const result = state === 'refused' ? `${where} does not accept it` : `It could not be checked on ${where}`;
    return why ? `${result}: ${why}.` : `${result}.`;
  });
  return sentences.join('\n') || undefined;
}

export function whyNotNew(place: SecretPlace, secret: string): string | undefined {
  if (secret.trim() === currentSecret(place)?.trim()) return 'This is the one that the bot has now. Make a new one.';
  if (readReplacedSecrets(place.draft).some(({ old }) => old?.trim() === secret.trim()))
    return 'This one was replaced before, and is to be revoked. Make a new one.';
  return undefined;
}
