package Bascule::Questions::Facts;

# system.facts: a fixed list of questions about what the guests stand on.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(bad_input one_line);
use Bascule::Fields qw(bytes_of checked_args);
use Bascule::Registry qw(%QUESTION %VERB);
use Bascule::Settings qw($QUESTION_WAIT);
use Bascule::Workers qw(run_in_workers);

sub some_questions {
    my ($name, $value) = @_;
    bad_input("$name is not an object") if ref $value ne 'HASH';
    my %clean;
    for my $question (sort keys %{$value}) {
        my $shown = one_line(bytes_of($question));
        bad_input("there is no question $shown", { reason => 'unknown-question', about => $shown })
          if !exists $QUESTION{$question};
        bad_input("$question is not an object") if ref $value->{$question} ne 'HASH';
        $clean{$question} = checked_args($question, $QUESTION{$question}{args} || {}, $value->{$question});
    }
    return \%clean;
}

sub system_facts {
    my ($args) = @_;
    my %work;
    for my $question (keys %{ $args->{ask} }) {
        $work{$question} = sub { $QUESTION{$question}{run}->($args->{ask}{$question}) };
    }
    return { answers => run_in_workers(\%work, $QUESTION_WAIT) };
}

$VERB{'system.facts'} = { args => { ask => [\&some_questions, 1] }, run => \&system_facts };

1;
