using Synod.Contracts.Typed;
using Synod.TypedState.Commands;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.TypedState.Versions;

/// <summary>The members of the cluster, as one of them sees them. Their names are keys of Synod's own rows.</summary>
/// <param name="Self">This member.</param>
/// <param name="All">All members, also learners and those that are down.</param>
/// <param name="Voters">Those that vote.</param>
/// <param name="HasLeft">Whether a name is certain to be of no member. A new one can be missing in the lists.</param>
internal sealed record UpkeepMembers(string Self, string[] All, string[] Voters, Func<string, bool> HasLeft);

/// <summary>
/// What each instance does for its state beside the commands of the application. A step is a transaction like any
/// other, and changes nothing if nothing is due.
/// </summary>
internal static class Upkeep
{
    /// <summary>The most rows that one step converts or removes.</summary>
    private const int RowsMax = 256;

    /// <summary>About the most bytes of a step with several rows, so that it fits into a transaction.</summary>
    private const int BytesMax = TransactionBuilder.WritesBytesMax / 4;

    /// <inheritdoc cref="Registration"/>
    public static Step Register(UpkeepMembers members, long bytesMax) => new Registration(members, bytesMax).Step;

    /// <summary>Converts the misfits of an index if the own format may be written, and then builds the index.</summary>
    /// <remarks>It must follow <see cref="Register"/>. Otherwise another member would drop the index.</remarks>
    public static Step Build(DeclaredIndex index) => new(nameof(Build), work =>
    {
        var misfits = index.MisfitsIn(work.Rows).Take(RowsMax).ToList();
        if (index.CanRewriteIn(work.Rows))
        {
            Rewrite(work, index.Format, misfits);
        }
        var definition = new RowKey(RowKey.Indexes, index.Definition.Name);
        if (misfits.Count == 0 && work.Find(definition) is null)
        {
            work.Put(definition, ShapeJson.RowOf(index.Definition));
        }
    });

    /// <summary>
    /// Stores the results of the conversions that all members have. No catalog notices an edited function, so a row
    /// that still needed one would change its value with the edit.
    /// </summary>
    public static Step StoreConversions() => new(nameof(StoreConversions), static work =>
    {
        if (FirstUnconverted(work.Machine, work.Rows) is var (format, _))
        {
            Rewrite(work, format, UnconvertedIn(work.Rows, format).Take(RowsMax));
        }
    })
    {
        HasWork = static (machine, rows) => FirstUnconverted(machine, rows) is not null,
    };

    /// <summary>The row with which <see cref="StoreConversions"/> begins; null if it is done.</summary>
    public static (RowFormat Format, string Key)? FirstUnconverted(ContractState machine, Rows rows)
    {
        foreach (var format in machine.Schema.Formats)
        {
            if (UnconvertedIn(rows, format).FirstOrDefault() is { } key)
            {
                return (format, key);
            }
        }
        return null;
    }

    /// <summary>
    /// Reports the own time when it has passed that of a row, also for an index that this version lacks. It also takes
    /// back a report after the clock was set back.
    /// </summary>
    public static Step ReportTime(UpkeepMembers members, DateTimeOffset now) => new(nameof(ReportTime), work =>
    {
        var reported = TimeOf(members.Self, work.Rows);
        var (from, to) = (IndexValue.OfTime(reported), IndexValue.OfTime(now.UtcTicks));
        if (members.Voters.Contains(members.Self) && (reported > now.UtcTicks || work.Rows.Tables.Values
            .SelectMany(static table => table.Indexes)
            .Any(index => index.Definition.Kind == IndexKind.Expiry && index.Entries.SummaryOf(from, to).Count > 0)))
        {
            work.Put(new(RowKey.Clocks, members.Self), ShapeJson.RowOfNumber(now.UtcTicks));
        }
    });

    /// <summary>Removes rows whose time a majority of the voters has reported. One fast clock removes none.</summary>
    public static Step Expire(DeclaredIndex index, UpkeepMembers members) => new(nameof(Expire), work =>
    {
        var time = members.Voters.Select(voter => TimeOf(voter, work.Rows)).OrderDescending()
            .ElementAtOrDefault(members.Voters.Length / 2);
        var due = index.EntriesIn(work.Rows).Between(IndexValue.OfTime(0), IndexValue.OfTime(time));
        var bytes = 0;
        foreach (var (entry, _) in due.Take(RowsMax).TakeWhile(_ => bytes < BytesMax))
        {
            var place = new RowKey(index.Format.Table, index.Definition.KeyOf(entry));
            work.Remove(place);
            bytes += place.Bytes;
        }
    });

    /// <summary>While an upgrade is pending, a write would take its way back, which can lose data on purpose.</summary>
    private static IEnumerable<string> UnconvertedIn(Rows rows, RowFormat format)
    {
        if (format.Table == RowKey.Answers || format.WrittenVersionIn(rows) < format.Version)
        {
            return [];
        }
        var converted = Array.FindLastIndex(format.Upgrades, static each => RowUpgrade.ShapeOf(each).IsFunction) + 1;
        return rows.Of(format.Table).OlderThan(converted).Select(static entry => entry.Key)
            .Where(key => (format.Part ?? key) == key);
    }

    /// <summary>Writes as many of these rows again as fit into a transaction.</summary>
    private static void Rewrite(UnitOfWork work, RowFormat format, IEnumerable<string> keys)
    {
        // A command could store each row that it reads, so a separate read measures the next one.
        var reading = new UnitOfWork(work.Rows, work.Machine, isReadOnly: true);
        var bytes = 0;
        foreach (var key in keys)
        {
            var place = new RowKey(format.Table, key);
            if (!reading.TryGet<object>(place, format, out var value))
            {
                continue;
            }
            var isFirst = bytes == 0;
            bytes += place.Bytes + Math.Max(reading.Find(place)!.Bytes, work.Json.Write(value, format.Type).Length);
            if (bytes > BytesMax && !isFirst)
            {
                return;
            }
            work.Set(place, value, format);
        }
    }

    private static long TimeOf(string member, Rows rows) =>
        rows.Find(new(RowKey.Clocks, member)) is { } report ? ShapeJson.ReadNumber(report) : 0;

    public sealed class Step(string name, Action<UnitOfWork> run) : IWork
    {
        public string Name => name;

        /// <summary>Answers <see cref="IsDue"/> for a step that is too costly to try.</summary>
        public Func<ContractState, Rows, bool>? HasWork { get; init; }

        public object? Run(ContractState machine, UnitOfWork work)
        {
            run(work);
            return null;
        }

        /// <summary>Whether it would change these rows. An idle cluster sends nothing.</summary>
        /// <exception cref="StateFormatException">A row cannot be read or written.</exception>
        public bool IsDue(ContractState machine, Rows rows)
        {
            if (HasWork is not null)
            {
                return HasWork(machine, rows);
            }
            var work = new UnitOfWork(rows, machine, isReadOnly: false);
            return work.Run(each => Run(machine, each)).Changes.Count > 0;
        }
    }
}
