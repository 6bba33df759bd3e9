import { expect, test } from 'vitest';
import { kubernetesChecks } from '../../../../src/cli/doctor/kubernetes.ts';
import { runDoctorChecks } from '../../../../src/cli/doctor/run-and-print.ts';
import { configured, oneNamespace, openKubernetes } from '../../monitoring/systems/kubernetes/kubernetes-driver.ts';

test('doctor warns of a narrow token, and fails a wrong one', async () => {
  const api = await openKubernetes();
  const lines: string[] = [];
  const examined = (token?: string) =>
    runDoctorChecks(kubernetesChecks('off', configured(api, token)), (line) => lines.push(line));
  expect(await examined('a-token-that-was-deleted')).toBe(false);
  api.instead = oneNamespace;
  expect(await examined()).toBe(true);
  expect(lines.join('\n')).toMatch(/^FAIL.*new token.*\nok.*1 pod in shop.*\nWARN.*nodes cannot be read/);
});
