namespace Synod.Paxos.Multi;

/// <summary>
/// Encodes instants relative to the current time, and record numbers relative to the last durable record. So replicas
/// in the same state write the same bytes, whatever their clocks show and however long their journals are.
/// </summary>
internal static class RelativeFields
{
    /// <summary>A cap that no time span reaches.</summary>
    public static readonly TimeSpan Uncapped = TimeSpan.FromDays(36_500);

    /// <summary>Writes a deadline. All deadlines that have passed are written the same.</summary>
    public static void WriteUntil(this StateWriter writer, Instant until, Instant now) =>
        writer.WriteNumber(until == Instant.Never ? 0 : 1 + (ulong)Math.Max(0, until.Nanoseconds - now.Nanoseconds));
    public static Instant ReadUntil(this ref StateReader reader, Instant now)
    {
        var left = reader.ReadNumber();
        Check.That(left <= (ulong)(long.MaxValue - now.Nanoseconds));
        return left == 0 ? Instant.Never : new Instant(checked(now.Nanoseconds + (long)(left - 1)));
    }

    /// <summary>
    /// Writes the start of a time span. Spans above <paramref name="cap"/> are written as the cap, because no code
    /// waits longer.
    /// </summary>
    public static void WriteSince(this StateWriter writer, Instant since, Instant now, TimeSpan cap)
    {
        Check.That(since == Instant.Never || since <= now);
        var lasted = now.Nanoseconds - since.Nanoseconds;
        writer.WriteNumber(since == Instant.Never ? 0 : 1 + (ulong)Math.Min(lasted, cap.Ticks * 100));
    }
    public static Instant ReadSince(this ref StateReader reader, Instant now)
    {
        var lasted = reader.ReadNumber();
        Check.That(lasted <= 1 + (ulong)(Uncapped.Ticks * 100));
        return lasted == 0 ? Instant.Never : new Instant(checked(now.Nanoseconds - (long)(lasted - 1)));
    }

    /// <summary>
    /// Writes a record's number: 0 if the record is durable, otherwise its distance from the last durable one.
    /// </summary>
    public static void WriteRecordNumber(this StateWriter writer, ulong record, ulong persistedUpTo) =>
        writer.WriteNumber(record <= persistedUpTo ? 0 : record - persistedUpTo);
    public static ulong ReadRecordNumber(this ref StateReader reader, ulong persistedUpTo) =>
        checked(persistedUpTo + reader.ReadNumber());
    public static void Write(this StateWriter writer, in Decree decree)
    {
        writer.WriteByte((byte)decree.Kind);
        writer.Write(decree.Value);
    }

    /// <summary>Reads a decree. Its value shares the reader's memory.</summary>
    public static Decree ReadDecree(this ref StateReader reader) =>
        new((DecreeKind)reader.ReadByte(), reader.ReadValue());

    /// <summary>Reads the number of elements that follow.</summary>
    public static int ReadCount(this ref StateReader reader) => checked((int)reader.ReadUInt32());
}
