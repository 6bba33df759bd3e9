package Bascule::Registry;

# The tables of verbs and questions. Each module enters its own when it is loaded.

use strict;
use warnings;
use utf8;

use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(%QUESTION %VERB);

# Each verb is entered here: name => {args, run, changes?, probe?}.
our %VERB;

# Each question of system.facts is entered here: name => {run, [args]}. It passes on only selected fields, since a
# program's output may contain keys.
our %QUESTION;

1;
