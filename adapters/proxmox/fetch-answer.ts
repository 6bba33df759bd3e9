import type { z } from 'zod';
import type { Asker } from './client.ts';
import type { Read } from './endpoints.ts';
import { readAs } from './schema.ts';

/** This asks Proxmox and reads the answer with `schema`, or throws Failed. With `url`, only that address is asked. */
export async function fetchAnswer<S extends z.ZodType>(
  client: Asker,
  read: Read,
  schema: S,
  url?: string,
): Promise<z.output<S>> {
  const { data } = await client.get(read, url);
  return readAs(schema, data, client.attempt(read));
}
