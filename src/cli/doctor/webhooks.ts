import type { Config } from '../../config/schema.ts';
import { siteConnector } from '../../core/network/connectors.ts';
import { HttpClient } from '../../core/network/http.ts';
import { webhookRoutesOf, webhooksUrl } from '../../monitoring/webhooks.ts';
import { type DoctorCheck, failedFinding, okFinding } from './run-and-print.ts';

/**
 * Tries the address that a node's webhook goes to. A GET is answered only with the right secret, and changes
 * nothing.
 */
export function webhookChecks(config: Config): DoctorCheck[] {
  const { hooks } = config;
  if (!hooks) return [];
  const base = webhooksUrl({ ...hooks, host: { '0.0.0.0': '127.0.0.1', '::': '::1' }[hooks.host] ?? hooks.host });
  return [...webhookRoutesOf(config)].map(([path, { secret }]) => ({
    about: `webhook ${path}`,
    async look() {
      const about = `webhook ${path}`;
      if (secret === undefined)
        return [
          {
            about,
            state: 'warning',
            says: 'its webhooks are refused: it has no hookSecret',
            remedy: 'to use them, follow Webhooks in docs/reference/alerts.md',
          },
        ];
      // The nodes call from inside the site, so no proxy is used.
      const http = new HttpClient({ connect: siteConnector({}) });
      try {
        const { status } = await http.get(`${base}${path}`, {
          headers: { authorization: `Bearer ${secret}` },
          signal: AbortSignal.timeout(5000),
        });
        if (status === 405) return [okFinding(about, `${base} reaches the bot, and the secret is right`)];
        const says = `${base} answered ${status}`;
        return [
          failedFinding(about, says, 'check that the bot runs with this config, and that your proxy forwards /hooks/'),
        ];
      } catch {
        const says = `${base} does not answer`;
        return [{ about, state: 'unknown', says, remedy: 'start the bot, then run bascule doctor again' }];
      } finally {
        await http.close();
      }
    },
  }));
}
