import { expandRoles } from '../../../policies/index.ts';
import { policyExplanationLines } from '../../access/explain-policy.ts';
import { roleTable } from '../../access/people.ts';
import { commandsForPolicies, loadJudge } from '../../app.ts';
import { readConfig } from '../../config/read.ts';
import { systemClock } from '../../core/clock.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';

/** Runs `bascule policy explain`. The command may be typed with quotes or without. */
export function explainPolicy(words: readonly string[], options: OptionValues): void {
  const config = readConfig(options.config, process.env, 'none');
  const commands = commandsForPolicies(config);
  const parts = { config, judge: loadJudge(config), roles: expandRoles(roleTable(config)), commands };
  const command = words.join(' ');
  const lines = policyExplanationLines({ ...parts, command, now: systemClock.now(), imagined: options });
  print(lines.join('\n'));
}
