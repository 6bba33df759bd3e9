import type { Questions } from './question.ts';

export const networkQuestions: Questions = {};
