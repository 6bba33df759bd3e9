import type { z } from 'zod';
import { ProxmoxReader } from '../../../adapters/proxmox/reader.ts';
import { systemClock } from '../../../src/core/clock.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';

type RecallGuest = ConstructorParameters<typeof ProxmoxReader>[2];

/** A reader without a cluster, which gets these answers by their path. */
export function readerOfAnswers(answers: Readonly<Record<string, unknown>>, recallGuest?: RecallGuest): ProxmoxReader {
  class AnsweredReader extends ProxmoxReader {
    protected override async get<S extends z.ZodType>({ path }: ApiRead, schema: S): Promise<z.output<S>> {
      return schema.parse(answers[path]);
    }
  }
  return new AnsweredReader({ name: 'off' } as never, systemClock, recallGuest);
}
