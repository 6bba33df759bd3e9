#!/usr/bin/perl -T
# Compiles each module of the node program alone, in a process of its own, and prints a line for each mistake in its
# imports. Perl itself would notice a sub that was not imported only when it is called.
# Usage: imports.pl LIB FILE…, with each file named as `require` would.

# This stands before the pragmas and the variables of this file, so that a module inherits none of them.
sub compile { return eval shift }

use strict;
use warnings;
no strict 'refs';
use B ();

# These are loaded only once, for speed. That a module names those that it calls is checked in its text.
use Digest::SHA ();
use IO::Select  ();
use JSON::PP    ();
use POSIX       ();
use Socket      ();
use Sys::Syslog ();

my ($lib, @files) = map { /\A(.*)\z/s } @ARGV;
unshift @INC, $lib;
$| = 1;

my %PERLS_OWN = map { $_ => 1 } qw(a b BEGIN __ANON__ import);
my ($file, $package, $code);

sub complain { print "$file: $_[0]\n"; return }
sub bare     { return $_[0] =~ s/\A[\$\@%]//r }

# Perl has made a symbol for every name in the module, and the compiled code holds a reference to each that it uses.
sub inspect {
    my %imported = map { bare($_) => 1 } map { split ' ' } $code =~ /^use Bascule::\S+ qw\(([^)]*)\)/mg;
    my %declared = map { bare($_) => 1 } map { /([\$\@%]\w+)/g } $code =~ /^our (\([^)]*\)|\S+)/mg;
    for my $name (grep { !$PERLS_OWN{$_} } sort keys %{"${package}::"}) {
        if ($imported{$name}) {
            # The package and this look hold one reference each.
            complain("$name is imported and not used") if B::svref_2object(\*{"${package}::$name"})->REFCNT <= 2;
            complain("$name is both imported and defined") if $declared{$name} || $code =~ /^sub $name\b/m;
        }
        elsif (!$declared{$name} && !defined &{"${package}::$name"}) {
            complain("$name is neither defined nor imported");
        }
    }
    for my $name (map { split ' ' } $code =~ /^our \@EXPORT_OK = qw\(([^)]*)\)/m) {
        complain("$name is exported and not defined") if !$declared{ bare($name) } && $code !~ /^sub \Q$name\E\b/m;
    }
    return;
}

sub check_qualified_names {
    my %used = map { $_ => 1 } $code =~ /^use ([\w:]+)/mg;
    my $body = $code =~ s/^(?:use|package) .*//mgr;
    my %called = map { $_ => 1 } $body =~ /\b([A-Z]\w*(?:::\w+)*)::\w+\(/g, $body =~ /\b([A-Z]\w*(?:::\w+)+)->/g;
    complain("$_ is called and not loaded") for grep { !$used{$_} } sort keys %called;
    complain("$_ is reached without an import") for $body =~ /\b((?:Bascule|main)::[\w:]+)/g;
    return;
}

for (@files) {
    $file = $_;
    my $child = fork // die "fork: $!";
    if ($child) {
        waitpid $child, 0;
        complain("its check ended with status $?") if $?;
        next;
    }
    open my $source, '<', "$lib/$file" or die "$file: $!";
    my ($text) = do { local $/; <$source> } =~ /\A(.*)\z/s;
    $package = $file =~ s/[.]pm\z//r =~ s{/}{::}gr;
    $code = $text =~ s/^\s*#.*\n//mgr;
    complain('it does not begin with its package and the pragmas') if $code !~ /\Apackage $package;\s+use strict;\nuse warnings;\nuse utf8;\n/;
    check_qualified_names() if $package ne 'Bascule::Exporter';
    local $SIG{__WARN__} = sub { complain($_[0] =~ s/\n\z//r) };
    # UNITCHECK runs while the statements outside the subs are compiled and not yet freed.
    compile("UNITCHECK { main::inspect() }\n#line 1 $file\n$text") or complain($@ =~ s/\n.*//sr);
    POSIX::_exit(0);
}
