#!/usr/bin/perl
# Plays recordings of the real node to bascule-node: each program says what it said there, and each file holds what it held.
# Usage: replay.pl PROGRAM FOLDER, with one recording on each line of the input. Prints one answer for each.
use strict;
use warnings;
no warnings qw(once redefine);
use File::Basename qw(dirname);
use File::Path     qw(make_path);

my $now;

BEGIN {
    *CORE::GLOBAL::time  = sub () { return $now };
    *CORE::GLOBAL::sleep = sub { return $now += $_[0] };
}

my ($program, $folder) = @ARGV;
require $program;
my $real_command = \&command;
*Time::HiRes::sleep = sub (;@) { return };
$main::LOG   = sub { return };
$main::OWNER = $>;
umask oct 22;

# A command line without what differs from one call to the next: a random name, and the seconds that are left.
sub line_of {
    my $line = join ' ', @_;
    $line =~ s/\Q$main::ROOT\E//gx;
    $line =~ s/authorized_keys[.][0-9a-f]{16}/authorized_keys.new/gx;
    $line =~ s/timeout[ ]-k[ ]5[ ][0-9]+[ ]//x;
    $line =~ s/bash[ ]-c[ ].*[ ]visit[ ][0-9]+[ ][0-9]+\z/visit.sh/sx;
    return $line;
}

# The program puts $ROOT before the first four itself, and the others are paths inside a container.
my %KEPT_AS_IS = map { $_ => 1 } qw(ROOT STORAGES UPDATES REBOOT_NOTE LIVE SITES WEBROOT);

sub lay_out {
    my ($recording) = @_;
    make_path(map { $main::ROOT . $_ } qw(/run /etc/ssh/bascule-jump /etc/pve/nodes/ovh1/lxc /etc/pve/nodes/ovh2/lxc), keys %{ $recording->{folders} });
    while (my ($path, $text) = each %{ $recording->{files} }) {
        make_path(dirname("$main::ROOT$path"));
        open my $file, '>', "$main::ROOT$path" or die "$path: $!";
        print {$file} $text;
        close $file or die "$path: $!";
    }
    while (my ($path, $names) = each %{ $recording->{folders} }) {
        mkdir "$main::ROOT$path/$_" for @{$names};
    }
    for my $name (grep { /\A[A-Z_]+\z/x && !$KEPT_AS_IS{$_} } keys %main::) {
        my $variable = ref \$main::{$name} eq 'GLOB' ? *{ $main::{$name} }{SCALAR} : next;
        ${$variable} = $main::ROOT . ${$variable} if (${$variable} // '') =~ m{\A/(?:etc|run|var)/}x;
    }
    return;
}

sub play_programs {
    my ($recording) = @_;
    my %missing = map { $_ => 1 } @{ $recording->{missing} };
    $main::PROGRAM{$_} = $missing{$_} ? "$main::ROOT$main::PROGRAM{$_}" : '/bin/false' for keys %main::PROGRAM;
    my %said;
    push @{ $said{ line_of($_->{name}, @{ $_->{args} }) } }, $_ for @{ $recording->{programs} };
    *command = sub {
        my ($name, $arguments, $opt) = @_;
        return $real_command->(@_) if $missing{$name};
        my $line = line_of($name, @{$arguments});
        my $next = shift @{ $said{$line} } or fault('internal', 'the replay ended', "the real node never ran this: $line", 'record again: npm run test:node');
        my %result = (late => 0, cut => 0, out => '', err => '', %{$next});
        utf8::downgrade($result{$_}) for qw(out err);
        return \%result if !$opt || !$opt->{take};
        $opt->{take}->($result{out}) if length $result{out};
        return { %result, out => '' };
    };
    return;
}

# Each in a process of its own, since the program keeps things in its variables.
my @recordings = <STDIN>;
for my $number (0 .. $#recordings) {
    my $child = fork // die "fork: $!";
    if ($child) { waitpid $child, 0; next }
    my $recording = JSON::PP->new->utf8->decode($recordings[$number]);
    ($main::ROOT, $main::NODE, $now) = ("$folder/$number", $recording->{node}, $recording->{now});
    lay_out($recording);
    play_programs($recording);
    my (undef, $answer) = answer(JSON::PP->new->utf8->encode({ v => 1, id => 'run-1', %{ $recording->{request} } }));
    syswrite STDOUT, encode($answer) =~ s/\Q$main::ROOT\E//grx;
    POSIX::_exit(0);
}
