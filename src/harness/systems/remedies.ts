// Next steps that several error messages of systems share.

export const CHECK_ENGINE = 'Check the Docker engine with npx --no-install windtunnel doctor, and run again';

export const RESCHEDULE_FAULT = 'If another fault stopped it, leave more time between the faults. Otherwise, see its log';

export const CRASH_BY_DELETION = "To crash pods without trying SIGKILL, give kubernetes() the option crash: { by: 'delete' }";

export const WAIT_LONGER = "If it only needs more time, raise the service's `readyWithin` in a scenario";
