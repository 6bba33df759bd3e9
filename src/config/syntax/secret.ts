import { z } from 'zod';

/** A value that begins with this stands in for a secret that cannot be read at this terminal. */
export const UNAVAILABLE_SECRET_PREFIX = 'not-at-hand';

/** A setting that holds a secret. `writeOnly` marks it as one for the code that walks the JSON Schema. */
export const secretSetting = (description: string) =>
  z
    .string()
    .min(1)
    .meta({
      description: `${description} Write \${env:NAME} or \${file:/path} instead of the secret.`,
      writeOnly: true,
    });
