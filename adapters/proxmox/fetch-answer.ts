import type { z } from 'zod';
import type { ReadOnlyClient } from './client.ts';
import type { ApiRead } from './endpoints.ts';
import { parseProxmoxAnswer } from './schema.ts';

/** This asks Proxmox and reads the answer with `schema`, or throws Failed. With `url`, only that address is asked. */
export async function fetchAnswer<S extends z.ZodType>(
  client: ReadOnlyClient,
  read: ApiRead,
  schema: S,
  url?: string,
): Promise<z.output<S>> {
  const { data } = await client.get(read, url);
  return parseProxmoxAnswer(schema, data, client.attempt(read));
}
