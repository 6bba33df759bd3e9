import { lintPolicies } from '../../../policies/index.ts';
import { loadJudge, namesKnownToPolicies, policyOptions } from '../../app.ts';
import { readConfigWithRemarks } from '../../config/read.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';

/** Runs `bascule policy check`. Throws Failed for policies that are not valid. */
export function checkPolicies({ config: file }: OptionValues): void {
  const { config, remarks } = readConfigWithRemarks(file, process.env, 'none');
  loadJudge(config);
  const { preset, directory } = config.policy;
  const sources = directory ? `${preset} and ${directory}` : preset;
  print(
    [
      `The policies are valid (preset ${sources}).`,
      ...lintPolicies(policyOptions(config), namesKnownToPolicies(config)).map(
        (remark) => `${remark.file}:${remark.line}: ${remark.policy} ${remark.says}`,
      ),
      ...remarks,
    ].join('\n'),
  );
}
