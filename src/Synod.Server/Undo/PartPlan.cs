using System.Text;
using Synod.Server.Actions;
using Synod.Server.Undo.Files;

namespace Synod.Server.Undo;

/// <summary>
/// The comparison of one part with the cluster. It writes exactly what it has shown, and each write depends on the
/// entry that it has seen. So a change during the confirmation is a conflict too.
/// </summary>
internal sealed class PartPlan : IDisposable
{
    private const int BatchStepsMax = 512;
    private const int BatchBytesMax = 2 << 20;

    private readonly SortedEntries _present;
    private readonly SortedEntries _deletions = new(isDescending: true);
    private readonly UndoRules _rules;

    private PartPlan(Part part, UndoRules rules, SortedEntries present)
    {
        Part = part;
        _rules = rules;
        _present = present;
        foreach (var step in Steps)
        {
            var verdict = rules.Decide(step);
            Planned.Add(verdict, step.Name);
            Bytes += Tally.IsWrite(verdict) ? step.Bytes : 0;
            if (verdict == Verdict.Delete)
            {
                _deletions.Add(step.Present!);
            }
        }
    }

    public Part Part { get; }

    public Tally Planned { get; } = new();

    /// <summary>The outcomes of the writes so far.</summary>
    public Tally Written { get; } = new();

    /// <summary>The size of all writes.</summary>
    public long Bytes { get; }

    private IEnumerable<Step> Steps => UndoRules.Pair(Part.Saved.Read(), _present.Read());

    public static async Task<PartPlan> CreateAsync(Part part, UndoRules rules) =>
        new(part, rules, await ListAsync(part).ConfigureAwait(false));

    /// <summary>
    /// Deletions come first, because they free space and unique values. Their order puts children before their parents,
    /// and that of the other writes puts parents first.
    /// </summary>
    /// <param name="progress">Gets the bytes of each batch.</param>
    public async Task WriteAsync(Action<long> progress)
    {
        using var conflicts = new SortedEntries();
        var steps = _deletions.Read().Select(static entry => new Step(null, entry))
            .Concat(Steps.Where(step => _rules.Decide(step) is Verdict.Create or Verdict.Replace));
        foreach (var batch in Batches.Of(steps, BatchStepsMax, BatchBytesMax, static step => step.Bytes))
        {
            foreach (var (step, outcome) in batch.Zip(await Part.WriteAsync(batch).ConfigureAwait(false)))
            {
                if (outcome.Failure == Verdict.Conflict)
                {
                    byte[] data = [(byte)_rules.Decide(step), .. Encoding.UTF8.GetBytes(outcome.Message ?? "")];
                    conflicts.Add(new Entry(step.Name, step.Saved?.Digest ?? [], data));
                }
                else
                {
                    Written.Add(outcome.Failure ?? _rules.Decide(step), step.Name, outcome.Message);
                }
            }
            progress(batch.Sum(static step => step.Bytes));
        }
        if (conflicts.Read().Any())
        {
            await SettleAsync(conflicts).ConfigureAwait(false);
        }
    }

    public void Dispose()
    {
        _present.Dispose();
        _deletions.Dispose();
    }

    private static Task<SortedEntries> ListAsync(Part part) => part.Target.ReadAsync(async () =>
    {
        var present = new SortedEntries();
        try
        {
            await part.ListAsync(present).ConfigureAwait(false);
            return present;
        }
        catch
        {
            present.Dispose();
            throw;
        }
    });

    /// <summary>A repeated write conflicts with its first attempt. So a name that is as planned is done.</summary>
    private async Task SettleAsync(SortedEntries conflicts)
    {
        using var now = await ListAsync(Part).ConfigureAwait(false);
        foreach (var (wanted, present) in UndoRules.Pair(conflicts.Read(), now.Read()))
        {
            if (wanted is { Data: [var planned, .. var message] })
            {
                var isDone = (Verdict)planned == Verdict.Delete
                    ? present is null
                    : present is not null && present.Digest.AsSpan().SequenceEqual(wanted.Digest);
                var reason = isDone || message.Length == 0 ? null : Encoding.UTF8.GetString(message);
                Written.Add(isDone ? (Verdict)planned : Verdict.Conflict, wanted.Name, reason);
            }
        }
    }
}
