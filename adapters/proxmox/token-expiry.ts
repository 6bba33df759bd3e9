import { DAY } from '../../src/core/basics/time-units.ts';

/** The scripts that make a token choose its expiry date on the node, by the token policy of Proxmox VE 9.3. */

const USUAL_LIFETIME = 365 * DAY;

/** If the options cannot be read, pvesh says why, and Proxmox itself refuses a token that breaks its policy. */
export const READ_TOKEN_POLICY =
  'decode_json(qx(pvesh get /cluster/options --output-format json) || "{}")->{"token-policy"}';

/** Perl that sets `@expiry` to the option, if any. `oldEnd` is the date of a predecessor that has not expired, or 0. */
export const chooseExpiryLines = (policy: string, oldEnd = '0'): readonly string[] => [
  `my ($policy, $end) = (${policy} // {}, ${oldEnd});`,
  `$end = time + ${USUAL_LIFETIME} if ($end || $policy->{"require-expiry"}) && $end < time + ${USUAL_LIFETIME};`,
  '$end = time + $policy->{"max-lifetime"} if $policy->{"max-lifetime"};',
  'warn "The new token expires on ", scalar gmtime $end, " UTC. Replace it before then with bascule init.\\n" if $end;',
  'my @expiry = $end ? ("--expire", $end) : ();',
];

/** After these lines of a shell script, `$(expiry)` gives the option for `pveum user token add`. */
export const EXPIRY_FUNCTION = [
  '# An expiry date, if the token policy of the datacenter demands one.',
  "expiry() { perl -MJSON::PP -e '",
  ...chooseExpiryLines(READ_TOKEN_POLICY).map((line) => `  ${line}`),
  `  print "@expiry"'; }`,
];
