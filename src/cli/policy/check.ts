import { describePolicySources, lintPolicies } from '../../../policies/index.ts';
import { namesKnownToPolicies, policyOptions } from '../../app.ts';
import { readConfigWithRemarks } from '../../config/read.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';

/** Runs `bascule policy check`. Throws Failed for policies that are not valid. */
export function checkPolicies({ config: file }: OptionValues): void {
  const { config, remarks } = readConfigWithRemarks(file, process.env, 'none');
  const { sources, skipped } = describePolicySources(policyOptions(config));
  print(
    [
      `The policies are valid (${sources}).`,
      ...skipped.map(({ says }) => says),
      ...lintPolicies(policyOptions(config), namesKnownToPolicies(config)).map(
        (remark) => `${remark.file}:${remark.line}: ${remark.policy} ${remark.says}`,
      ),
      ...remarks,
    ].join('\n'),
  );
}
