import { removeTokenLine } from '../../../adapters/proxmox/replace-token.ts';
import { readEnvFileOf } from '../../config/env-file.ts';
import { isSameTokenSeries } from '../../core/pve/token-series.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { idOfToken, type ProxmoxProduct } from '../../core/site/monitoring-rights.ts';
import { UsersWithTokens } from '../../health/tokens-and-certificates.ts';
import { oldSecretFindings } from '../init/replace/old-secrets.ts';
import { REPLACED_VARIABLE } from '../init/replace/storage.ts';
import { openConfigDraft } from '../init/write-config.ts';
import { type DoctorCheck, warningFinding } from './run-and-print.ts';

/** These checks find secrets that the bot no longer uses, and that are still valid. */

export const replacedSecretsCheck = (file: string): DoctorCheck => ({
  about: 'old secrets',
  async look() {
    if (!readEnvFileOf(file)[REPLACED_VARIABLE]) return [];
    return oldSecretFindings(
      file,
      openConfigDraft(file, process.env, () => undefined),
    );
  },
});

/** `users` is the answer with all users and their tokens. Those of a user who is not the bot's own may serve other things. */
export function otherTokenFindings(
  about: string,
  product: ProxmoxProduct,
  token: string,
  users: { readonly data?: unknown; readonly at: number },
): DoctorFinding[] {
  const id = idOfToken(token);
  const user = UsersWithTokens.safeParse(users.data).data?.find(({ userid }) => id.startsWith(`${userid}!`));
  if (!user?.tokens) return [{ about, state: 'unknown', says: 'the token may not list the tokens of its user' }];
  const others = user.tokens
    .filter(({ expire, enable }) => enable !== false && (expire === 0 || expire > users.at))
    .map(({ tokenid }) => `${user.userid}!${tokenid.replace(/.*!/, '')}`)
    .filter((other) => other !== id && (user.userid === `bascule@${product}` || isSameTokenSeries(other, id)));
  if (others.length === 0) return [];
  const lines = others.map((other) => removeTokenLine(product, other)).join('; ');
  const says = `still valid, but not used by this bot: ${others.join(', ')}`;
  return [warningFinding(about, says, `unless another bot needs that, type there as root: ${lines}`)];
}
