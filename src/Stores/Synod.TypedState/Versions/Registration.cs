using Synod.Contracts.Typed;
using Synod.TypedState.Catalogs;
using Synod.TypedState.Commands;
using Synod.TypedState.Replication;
using Synod.TypedState.RequestIds;

namespace Synod.TypedState.Versions;

/// <summary>Says what this version has, and draws the consequences from what all members have.</summary>
/// <param name="members">The members.</param>
/// <param name="bytesMax">The memory that this member gives the state.</param>
/// <param name="ids">See <see cref="InstanceShape.Ids"/>.</param>
internal sealed class Registration(UpkeepMembers members, long bytesMax, IdRules? ids = null)
{
    private const int ShownProblemsMax = 10;

    private readonly RowTrial _trial = new();

    /// <summary>Why the last run has refused this version, or null.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Why the last run has kept the old format although all members have this version, or null.</summary>
    public string? Delay { get; private set; }

    public Upkeep.Step Step => new(nameof(Upkeep.Register), Run);

    private static void PutIfChanged(UnitOfWork work, RowKey key, Row? row)
    {
        if (!(work.Rows.Find(key)?.Json).AsSpan().SequenceEqual(row?.Json))
        {
            work.Put(key, row);
        }
    }

    /// <summary>The last old member can have written a row after the last admission, and then have left.</summary>
    private static bool EndsConversion(UnitOfWork work, Rows after) => work.Schema.Formats.Any(format => format.Upgrades
        .Take((int)format.WrittenVersionIn(after)).Skip((int)format.WrittenVersionIn(work.Rows))
        .Any(static upgrade => RowUpgrade.ShapeOf(upgrade).IsFunction));

    private void Run(UnitOfWork work)
    {
        work.Scan(new(RowKey.Instances));
        var hasLeft = InstanceShape.AllIn(work.Rows).Where(each => each.Member != members.Self)
            .ToLookup(each => members.HasLeft(each.Member));
        var indexes = Array.ConvertAll(work.Schema.Indexes, static index => index.Definition);
        var own = new InstanceShape(work.Schema.Tables, [.. indexes.Select(static i => i.Name)], bytesMax, indexes);
        Refusal = Admit(work);
        if (Refusal is not null)
        {
            // It still says what it has. Otherwise members that all start with a new version would wait for each other.
            own = new(own.Tables, [.. work.Rows.Of(RowKey.Indexes).Keys], bytesMax, IsRefused: true)
            {
                Before = InstanceShape.Of(members.Self, work.Rows)?.Admitted,
            };
        }
        PutIfChanged(work, new(RowKey.Instances, members.Self), ShapeJson.RowOf(own with { Ids = ids }));
        foreach (var (member, _) in hasLeft[true])
        {
            work.Put(new(RowKey.Instances, member), null);
            PutIfChanged(work, new(RowKey.Clocks, member), null);
        }
        var wanted = hasLeft[false].SelectMany(static each => each.Shape.Indexes).Concat(own.Indexes);
        foreach (var name in work.Rows.Of(RowKey.Indexes).Keys.Except(wanted))
        {
            work.Put(new(RowKey.Indexes, name), null);
        }
    }

    private string? Admit(UnitOfWork work)
    {
        var admission = new Admission(work.Schema.Tables, work.Rows, members);
        admission.Decide();
        if (admission.Problems.Count > 0)
        {
            return string.Join('\n', admission.Problems.Take(ShownProblemsMax));
        }
        // The version that this member has run before reads nothing any more.
        var rows = admission.Result().With(new RowKey(RowKey.Instances, members.Self), null);
        var needsTrial = !admission.IsRunning || EndsConversion(work, rows);
        var problem = needsTrial ? _trial.Run(work, rows, admission.IsNew) : null;
        Delay = admission.IsRunning ? problem : null;
        if (problem is not null)
        {
            // A running version stays in service. It keeps the old format, so that a rollback is still possible.
            return admission.IsRunning ? null : problem + (admission.IsMove ? RowRepair.Advice : "");
        }
        work.Reads.AddRange(work.Schema.Tables.Select(static table => new RowKey(RowKey.Formats, table.Name)));
        foreach (var (key, row) in admission.Records)
        {
            if (key.Table == RowKey.Catalogs)
            {
                // Also if it is unchanged: a command that has not considered this reader must run again.
                work.Put(key, row);
            }
            else
            {
                PutIfChanged(work, key, row);
            }
        }
        return null;
    }
}
