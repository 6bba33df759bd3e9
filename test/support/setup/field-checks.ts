// This file runs anew for each file of tests, and what it imports only once for each process.
import '../../adapters/ssh/agent/field-checks.ts';
