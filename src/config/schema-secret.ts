import { z } from 'zod';

export const secret = (about: string) =>
  z
    .string()
    .min(1)
    .meta({ description: `${about} Write \${env:NAME} or \${file:/path} instead of the secret.`, writeOnly: true });
