using System.ComponentModel;
using System.Runtime.InteropServices;
using Synod.Server.CommandLine;

namespace Synod.Server.Locking;

/// <summary>
/// Starts a process on Linux. .NET's own class cannot choose a process group, leaves SIGPIPE ignored, searches the
/// working directory for the program, and changes arguments and variables that are not UTF-8.
/// </summary>
internal static partial class ProcessStart
{
    public const int NewGroup = 0;

    private const int UnknownFormat = 8;
    private const short SetsGroupDefaultsAndMask = 2 | 4 | 8;

    /// <summary>glibc and musl need 42 words for the attributes, and 16 for a set of signals.</summary>
    private const int StructureWords = 64;

    /// <summary>SIGPIPE, which the runtime ignores, and the signals 32 and 33, which glibc would ignore.</summary>
    private const ulong RestoredSignals = (1UL << 12) | (1UL << 31) | (1UL << 32);

    public static List<byte[]> OwnVariables => OwnArguments.ReadList("/proc/self/environ");

    /// <summary>As with cron and flock, the shell runs a script that lacks <c>#!</c>.</summary>
    /// <inheritdoc cref="Run"/>
    public static int RunCommand(IReadOnlyList<byte[]> command, int group)
    {
        try
        {
            return Run(command[0], command, OwnVariables, group);
        }
        catch (Win32Exception e) when (e.NativeErrorCode == UnknownFormat)
        {
            byte[][] shell = [[.. "/bin/sh"u8], [.. "-c"u8], [.. "exec \"$0\" \"$@\""u8], .. command];
            return Run(shell[0], shell, OwnVariables, group);
        }
    }

    /// <returns>The id of the process.</returns>
    /// <exception cref="Win32Exception">It has not started.</exception>
    public static int Run(byte[] program, IEnumerable<byte[]> arguments, IEnumerable<byte[]> variables, int group)
    {
        Span<ulong> attributes = stackalloc ulong[StructureWords];
        var signals = new ulong[StructureWords];
        Require(posix_spawnattr_init(attributes));
        Require(posix_spawnattr_setflags(attributes, SetsGroupDefaultsAndMask));
        Require(posix_spawnattr_setpgroup(attributes, group));
        Require(posix_spawnattr_setsigmask(attributes, signals));
        signals[0] = RestoredSignals;
        Require(posix_spawnattr_setsigdefault(attributes, signals));
        nint[] argumentList = [.. arguments.Select(Copy), 0];
        nint[] variableList = [.. variables.Select(Copy), 0];
        var error = posix_spawnp(out var process, [.. program, 0], 0, attributes, argumentList, variableList);
        Array.ForEach([.. argumentList, .. variableList], Marshal.FreeHGlobal);
        Require(error);
        return process;
    }

    private static nint Copy(byte[] text)
    {
        var copy = Marshal.AllocHGlobal(text.Length + 1);
        Marshal.Copy(text, 0, copy, text.Length);
        Marshal.WriteByte(copy, text.Length, 0);
        return copy;
    }

    private static void Require(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error);
        }
    }

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_init(Span<ulong> attributes);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setflags(Span<ulong> attributes, short flags);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setpgroup(Span<ulong> attributes, int group);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigmask(Span<ulong> attributes, ReadOnlySpan<ulong> signals);

    [LibraryImport("libc")]
    private static partial int posix_spawnattr_setsigdefault(Span<ulong> attributes, ReadOnlySpan<ulong> signals);

    [LibraryImport("libc")]
    private static partial int posix_spawnp(
        out int process, ReadOnlySpan<byte> program, nint actions, ReadOnlySpan<ulong> attributes,
        ReadOnlySpan<nint> arguments, ReadOnlySpan<nint> variables);
}
