// Next steps that several error messages of scenarios share.

export const USE_SCENARIO_FILE = 'Make the scenario the default export of a file, and run that file';
