using Synod.Client.Etcd;
using Synod.Contracts.Typed;
using Synod.Hosting.Backup;
using Synod.Server.Actions;
using Synod.Server.Archives;
using Synod.Server.CommandLine;
using Synod.Server.RowTools;
using static System.FormattableString;

namespace Synod.Server.Undo;

/// <summary>Shows the plan for parts whose source has been read, and carries it out after a confirmation.</summary>
/// <param name="rules">The flags of the command.</param>
/// <param name="report">Prints plans and results.</param>
/// <param name="error">Receives the progress.</param>
/// <param name="confirm">Gets the number of writes, and returns false for a dry run. A refusal throws.</param>
internal sealed class UndoRun(UndoRules rules, UndoReport report, TextWriter error, Func<long, Task<bool>> confirm)
{
    public static bool IsFailure(Exception e) => e is UserErrorException or EtcdException or BackupException
        or StateFormatException or IOException or UnauthorizedAccessException or OperationCanceledException;

    public static string ReasonOf(Exception e) => RowActions.Printable(RowClient.ReasonOf(e)).TrimEnd('.');

    /// <summary>Whether a write may have been made.</summary>
    public bool HasBegun { get; private set; }

    public async Task<int> RunAsync(IReadOnlyList<Part> parts)
    {
        // With a mistyped name or the wrong backup, --delete would otherwise empty the part.
        var filled = parts.Where(static part => part.Saved.Read().Any()).ToList();
        var empty = string.Join(", and no ", parts.Except(filled).Select(static part => part.Title));
        if (filled.Count == 0)
        {
            throw new UserErrorException(
                $"the source has no {empty}. Check the name, or take an older source", ExitCode.Failed);
        }
        if (empty.Length > 0)
        {
            report.Say($"It has no {empty}, so those stay as they are.");
        }
        List<PartPlan> plans = [];
        try
        {
            foreach (var part in filled)
            {
                plans.Add(await PartPlan.CreateAsync(part, rules).ConfigureAwait(false));
                report.Print(part, plans[^1].Planned, isPlan: true);
            }
            return await CarryOutAsync([.. plans.Where(static plan => plan.Planned.Writes > 0)]).ConfigureAwait(false);
        }
        finally
        {
            plans.ForEach(static plan => plan.Dispose());
        }
    }

    private async Task<int> CarryOutAsync(List<PartPlan> plans)
    {
        var planned = plans.Sum(static plan => plan.Planned.Writes);
        if (planned == 0 || !await confirm(planned).ConfigureAwait(false))
        {
            report.Say(planned == 0 ? "There is nothing to write." : "Nothing was changed.");
            return ExitCode.Ok;
        }
        HasBegun = true;
        var total = plans.Sum(static plan => plan.Bytes);
        var done = 0L;
        foreach (var plan in plans)
        {
            try
            {
                using var progress = new ProgressLine(error);
                await plan.WriteAsync(bytes => progress.Show($"writing {plan.Part.Store}", done += bytes, total))
                    .ConfigureAwait(false);
            }
            finally
            {
                report.Print(plan.Part, plan.Written, isPlan: false);
            }
        }
        var left = planned - plans.Sum(static plan => plan.Written.Writes);
        if (left > 0)
        {
            await error.WriteLineAsync(Invariant(
                $"synod: {left} of {planned} changes were not made. Repeat the command to see what differs now"))
                .ConfigureAwait(false);
            return ExitCode.Failed;
        }
        report.Say("The undo is complete.");
        return ExitCode.Ok;
    }
}
