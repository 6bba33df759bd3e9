package Bascule::Exporter;

# How the modules share names. Perl's own Exporter gives each importer a separate name for a variable, so a `local $DRY_RUN`
# in one module would not be seen in the others. Here an import is the very same symbol as the one that was exported.

use strict;
use warnings;
use utf8;

no strict 'refs';    ## no critic (ProhibitNoStrict, ProhibitProlongedStrictureOverride)

our @EXPORT_OK = qw(import share_names_with_main);

sub import {
    my ($module, @names) = @_;
    my $importer = caller;
    my %exported = map { $_ => 1 } @{"${module}::EXPORT_OK"};
    for my $name (@names) {
        die "$module does not export $name\n" if !$exported{$name};
        my $symbol = $name =~ s/\A[\$\@%]//rx;
        *{"${importer}::$symbol"} = *{"${module}::$symbol"};
    }
    return;
}

# The bot's set-up scripts load the installed program as a library, and find its names in main.
# A name that two modules define is left out.
sub share_names_with_main {
    my %definers;
    for my $module (grep { $_ ne __PACKAGE__ } map { m{\A(Bascule/.+)[.]pm\z}x ? $1 =~ s{/}{::}grx : () } keys %INC) {
        # An imported symbol prints as the name that it has where it is defined.
        push @{ $definers{$_} }, $module for grep { *{"${module}::$_"} eq "*${module}::$_" } keys %{"${module}::"};
    }
    *{"main::$_"} = *{"$definers{$_}[0]::$_"} for grep { @{ $definers{$_} } == 1 } keys %definers;
    return;
}

1;
