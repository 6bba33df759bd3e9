#!/usr/bin/perl -T
# Runs the installed bascule-node on one request, and notes what it ran and read on the way.
# Prints the answer, and after it one line of JSON for each note. test/adapters/ssh/agent/replay.pl plays them back.
use strict;
use warnings;
no warnings qw(once redefine);

require '/usr/local/sbin/bascule-node';

# Questions are answered in processes of their own, which all append to this file.
my $path = "/run/bascule-recording-$$";
open my $notes, '+>>', $path or die "$path: $!";
unlink $path;

sub note { return syswrite $notes, encode({@_}) }

my %real = map { $_ => main->can($_) } qw(command read_all folder_names);

# The state that the stand-ins for zfs are given, to print the same.
my $PROPERTIES = 'name,type,guid,createtxg,creation,used,refer,available,usedbydataset,usedbysnapshots,usedbychildren,'
  . 'written,refquota,userrefs,mounted,mountpoint';
my ($count, $has_listed);

sub note_zfs {
    return if $has_listed++;
    my $table = $real{command}->('zfs', [qw(list -Hp -t all -o), $PROPERTIES])->{out};
    return note(zfs => ($PROPERTIES =~ tr/,/\t/r) . "\n$table");
}

*command = sub {
    my ($name, $arguments, $opt) = @_;
    return $real{command}->(@_) if !-x $main::PROGRAM{$name};
    note_zfs() if $name eq 'zfs';
    my %call = (call => "$$-" . ++$count, name => $name, args => [map { "$_" } @{$arguments}]);
    # One that hangs in the kernel never comes back, so this note stays the last word on it.
    note(%call, code => undef, out => '', err => '', late => 1, cut => 0);
    my $take  = $opt && $opt->{take};
    my $taken = '';
    my $said  = $real{command}->($name, $arguments, $take ? { %{$opt}, take => sub { $taken .= $_[0]; $take->(@_) } } : $opt);
    note(%call, %{$said}, out => $taken . $said->{out});
    return $said;
};

*read_all = sub {
    my (undef, undef, $name) = @_;
    my $text = $real{read_all}->(@_);
    note(file => $name, text => $text) if $name =~ m{\A/}x;
    return $text;
};

*folder_names = sub {
    my ($folder) = @_;
    my @names = $real{folder_names}->($folder);
    note(folder => $folder, names => \@names) if -d $folder;
    return @names;
};

note(node => $main::NODE, now => time, missing => [sort grep { !-x $main::PROGRAM{$_} } keys %main::PROGRAM]);
# The program tells where a guest belongs by whether its config exists, without reading it.
note(file => $_, text => do { local (@ARGV, $/) = ($_); <> } // '') for grep { -f } map { /\A(.*)\z/sx } splice @ARGV;
main();
seek $notes, 0, 0;
print <$notes>;
