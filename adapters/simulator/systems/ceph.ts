import type { Questions } from './question.ts';

export const cephQuestions: Questions = {};
