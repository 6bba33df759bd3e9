import type { Questions } from './question.ts';

export const backupsQuestions: Questions = {};
