#!/usr/bin/perl -T
# Compiles bascule-node once, and runs harness.pl in a fork for each call: forked-calls.pl HARNESS PROGRAM.
# A line in is "SETTINGS REQUEST", and a line out is "EXIT STDOUT STDERR", with all texts in base64.
use strict;
use warnings;
use MIME::Base64 ();

my ($harness, $program) = map { /\A(.*)\z/s ? $1 : '' } @ARGV;
@ARGV = ();
require $program;

my $temporary_file = sub {
    open my $file, '+>', undef or die "temporary file: $!";
    print {$file} @_;
    seek $file, 0, 0 or die "seek: $!";
    return $file;
};
my $rest_of = sub { local $/; return MIME::Base64::encode_base64(readline($_[0]) // '', '') };

while (my $line = <STDIN>) {
    my ($settings, $request) = map { MIME::Base64::decode_base64($_) } split /[ ]/, $line;
    my ($input, $errors) = ($temporary_file->($request), $temporary_file->(''));
    my $child = open(my $output, '-|') // die "fork: $!";
    if (!$child) {
        open STDIN,  '<&', $input  or die "stdin: $!";
        open STDERR, '>&', $errors or die "stderr: $!";
        close $_ for $input, $errors;
        @ARGV = ($program, $settings);
        require $harness;
        my $code = main::main();
        # A plain exit would free the whole program, and copy every page of it to do so.
        STDOUT->flush;
        POSIX::_exit($code);
    }
    my $written = $rest_of->($output);
    close $output;
    my $code = $? & 127 ? -1 : $? >> 8;
    seek $errors, 0, 0 or die "seek: $!";
    print join(' ', $code, $written, $rest_of->($errors)), "\n";
    STDOUT->flush;
}
