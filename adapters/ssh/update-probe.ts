import { z } from 'zod';
import type { ProbeAnswer } from '../../src/core/cluster.ts';
import type { Json } from '../../src/core/plan.ts';
import { SecretMasker } from '../../src/core/text/mask-secrets.ts';
import { truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { needrestartSchema } from './update-answers.ts';

const line = z.string().transform((text) => truncate(visibleLine(new SecretMasker().mask(text)), 900));

const installProbeSchema = z.object({
  state: z.enum(['done', 'absent', 'running', 'partial']),
  evidence: line,
  touched: z.boolean(),
  rebootDue: z.boolean().nullable(),
  keptConfigs: z.array(line).max(1000),
  needrestart: needrestartSchema,
});

/** Says what the probe of `update.install` means for its step, which waits until apt has ended. */
export function interpretInstallProbe(node: string, answer: Json): ProbeAnswer {
  const parsed = installProbeSchema.safeParse(answer);
  if (!parsed.success) return { state: 'unknown', evidence: `${node} does not tell what became of its update` };
  const { state, evidence, ...result } = parsed.data;
  if (state === 'absent') return { state, evidence };
  if (state === 'running') return { state, evidence, underWay: true };
  if (state === 'partial') return { state, evidence, result, gaveUp: evidence };
  return { state, evidence, result };
}
