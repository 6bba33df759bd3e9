#!/usr/bin/perl -T
# Compiles the installed program once, and forks for each call: calls.pl PROGRAM. A line in is all that a call reads, and
# a line out is all that it wrote, both in base64.
use strict;
use warnings;
use MIME::Base64 ();

# A request is written before anybody reads it, so it must fit into a pipe.
my $PIPE_SIZE = 65_536;

my ($program) = map { /\A(.*)\z/s ? $1 : '' } @ARGV;
@ARGV = ();
require $program;
$| = 1;
while (my $line = <STDIN>) {
    my $request = MIME::Base64::decode_base64($line);
    die "the request is too long\n" if length $request > $PIPE_SIZE;
    pipe my $reader, my $writer or die "pipe: $!";
    print {$writer} $request;
    close $writer or die "pipe: $!";
    my $child = open(my $output, '-|') // die "fork: $!";
    if (!$child) {
        open STDIN, '<&', $reader or die "stdin: $!";
        close $reader;
        exit main::main();
    }
    close $reader;
    my $written = do { local $/; <$output> } // '';
    # The exit code says no more than the answer.
    close $output;
    print MIME::Base64::encode_base64($written, ''), "\n";
}
