import { type FaultKind, oneLine } from './answer.ts';

/** Turns certbot's output (bytes) into the failure that the node program reports. */
export function certbotTrouble(
  output: string,
  hasSeveralNames: boolean,
): {
  readonly kind: FaultKind;
  readonly why: string;
  readonly next: string;
} {
  if (/Another\sinstance\sof\sCertbot/.test(output))
    return {
      kind: 'conflict',
      why: 'certbot is doing something else there',
      next: 'try again in a few minutes',
    };
  const rateLimit = /(too\smany\s[^\n]+?)(?::\ssee\s[^\n]*)?$/m.exec(output)?.[1];
  if (rateLimit !== undefined) {
    const rateLimitLine = oneLine(rateLimit);
    const retryTime = /retry\safter\s([0-9][0-9T:+Z.-]+(?:\s[0-9:]+\sUTC)?)/.exec(rateLimitLine)?.[1];
    let next = 'ask again in a week, or in an hour if the checks failed';
    if (retryTime) next = `ask again after ${retryTime}`;
    return { kind: 'refused', why: `Let's Encrypt gives no certificate for it now: ${rateLimitLine}`, next };
  }
  const [, type, detail] =
    /^\s*Type:\s+([A-Za-z]+)\s*\n\s*Detail:\s+([\s\S]+?)(?:\n\s*\n|$(?![\s\S]))/m.exec(output) ?? [];
  const failed = [...output.matchAll(/^\s*(?:Domain|Identifier):\s+([a-z0-9.-]{1,253})$/gm)].map(([, name]) => name);
  const which = hasSeveralNames && failed.length > 0 ? oneLine(failed.join(', ')) : 'the domain';
  if (detail !== undefined)
    return {
      kind: 'refused',
      why: `Let's Encrypt could not check ${which}: ${oneLine(detail)}`,
      next: REMEDY_BY_ERROR_TYPE[type ?? ''] ?? 'check that its DNS records, A and AAAA, lead to this proxy',
    };
  const noise = /^\s*(?:$|Saving debug log|Ask for help|See the log|An unexpected error|Requesting a)/;
  const lines = output.split('\n').filter((line) => !noise.test(line));
  return {
    kind: 'refused',
    why: `certbot said: ${oneLine(lines.join(' '))}`,
    next: 'check /var/log/letsencrypt/letsencrypt.log in the container',
  };
}

const REMEDY_BY_ERROR_TYPE: Readonly<Record<string, string>> = {
  dns: 'correct its DNS records, A and AAAA',
  connection: 'port 80 of the proxy must be open from the internet',
  caa: 'allow letsencrypt.org in the CAA records of the domain',
};
