import { asCode, cardText } from '../text/card-text.ts';

/** A server answered with a certificate that the config does not trust, so nothing was sent to it. */
export interface RefusedCertificate {
  readonly url: string;
  /** The fingerprint that it showed in place of a pinned one. It is undefined where a CA decides. */
  readonly fingerprint?: string;
}

/** `subject` names the server in the title. */
export function describeRefusedCertificate({ url, fingerprint }: RefusedCertificate, subject: string) {
  if (fingerprint === undefined)
    return {
      title: `Certificate NOT TRUSTED: ${subject}`,
      says: `The certificate of ${url} is from an unknown authority, is for another name, or is out of date.`,
      remedy: cardText`run ${asCode('bascule doctor')} on the machine of the bot, which says what is wrong with it.`,
    };
  return {
    title: `Certificate CHANGED: ${subject}`,
    says: `The fingerprint of ${url} is now ${fingerprint}, which the config does not list.`,
    remedy: cardText`compare it under Certificates on that server. If it is the same, run ${asCode('bascule init')} on the machine of the bot.`,
  };
}
