using System.Diagnostics;
using Synod.Primitives.Leases;

namespace Synod.Server.Locking;

/// <summary>What the holder tells its guard after <see cref="GuardStart"/>. Closing the pipe ends the run.</summary>
internal enum GuardOrder : byte
{
    LeaseEnds,
    Signal,
}

internal enum RunEnd : byte
{
    Exited,
    Lost,
    LostBeforeStart,
    NotStarted,
    GuardDied,
}

/// <summary>The guard's only message. It is sent when no process of the command is left.</summary>
/// <param name="End">How the run has ended.</param>
/// <param name="Code">The exit code, or the system's error if the command has not started.</param>
/// <param name="LeftBehind">Names the processes that outlived the command, and were ended; empty without any.</param>
internal readonly record struct GuardReport(RunEnd End, int Code = 0, string LeftBehind = "")
{
    /// <summary>The report must fit into its pipe, which the holder reads only after the guard's end.</summary>
    private const int NamedMax = 5;

    public static string NamesOf(List<ProcessEntry> processes)
    {
        var named = processes.Take(NamedMax).Select(static each =>
            $"{string.Concat(each.Name.Select(static c => char.IsControl(c) ? '?' : c))} (process {each.Id})");
        return string.Join(", ", named) + (processes.Count > NamedMax ? $" and {processes.Count - NamedMax} more" : "");
    }
}

/// <summary>
/// The earliest end of the lease, on both clocks of <see cref="LeaseStart"/>. It is a moment and not a duration,
/// because the holder can be stopped before it sends it.
/// </summary>
internal sealed record LeaseEnd(long MonotonicTicks, long WallTicks)
{
    public static LeaseEnd Now => new(Stopwatch.GetElapsedTime(0).Ticks, TimeProvider.System.GetUtcNow().UtcTicks);

    public TimeSpan Rest => new(Math.Min(MonotonicTicks - Now.MonotonicTicks, WallTicks - Now.WallTicks));

    public static LeaseEnd Of(LeaseStart start, TimeSpan timeToLive)
    {
        var now = Now; // In this order, a pause between the two lines makes the end earlier.
        var rest = start.RestOf(timeToLive).Ticks;
        return new(now.MonotonicTicks + rest, now.WallTicks + rest);
    }

    public static LeaseEnd Read(BinaryReader reader) => new(reader.ReadInt64(), reader.ReadInt64());

    public void Write(BinaryWriter writer)
    {
        writer.Write(MonotonicTicks);
        writer.Write(WallTicks);
    }
}

/// <summary>The first message. As arguments of the guard, the command would let <c>pkill -f</c> find it.</summary>
internal sealed record GuardStart(TimeSpan TimeToLive, LeaseEnd End, int Group, IReadOnlyList<byte[]> Command)
{
    public static GuardStart Read(BinaryReader reader) => new(
        new TimeSpan(reader.ReadInt64()), LeaseEnd.Read(reader), reader.ReadInt32(),
        [.. Enumerable.Range(0, reader.ReadInt32()).Select(_ => ReadArgument(reader))]);

    public void Write(BinaryWriter writer)
    {
        writer.Write(TimeToLive.Ticks);
        End.Write(writer);
        writer.Write(Group);
        writer.Write(Command.Count);
        foreach (var argument in Command)
        {
            writer.Write(argument.Length);
            writer.Write(argument);
        }
    }

    /// <summary>It throws if the holder has died meanwhile, because a shortened argument must never run.</summary>
    private static byte[] ReadArgument(BinaryReader reader)
    {
        var argument = new byte[reader.ReadInt32()];
        reader.ReadExactly(argument);
        return argument;
    }
}
