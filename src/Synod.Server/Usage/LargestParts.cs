using Synod.Client.Etcd;
using Synod.Hosting.Usage;
using Synod.Hosting.Usage.Space;
using Synod.Node.Checkup;
using Synod.Server.Actions;

namespace Synod.Server.Usage;

/// <summary>
/// Lets the findings of a full store name its largest parts. The members cannot do that, because all users get the same
/// findings. The command asks for the usage with the rights of its own user.
/// </summary>
internal static class LargestParts
{
    private const int PartsPerStore = 3;

    /// <summary>The findings must not wait for the walk over a huge store.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    public static async Task<List<Finding>> NameAsync(
        List<Finding> findings, UsageCall call, TextWriter error, CancellationToken cancellation)
    {
        if (!findings.Exists(IsOfSpace))
        {
            return findings;
        }
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(Patience);
        try
        {
            var report = await call.SpaceAsync(part: null, PartsPerStore, deadline.Token).ConfigureAwait(false);
            return findings.ConvertAll(finding => IsOfSpace(finding) ? Name(finding, report) : finding);
        }
        catch (EtcdException e)
        {
            error.WriteLine($"synod: the largest parts are unknown: {e.Message}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            error.WriteLine("synod: the count of the largest parts takes long; run synod usage for them");
        }
        return findings;
    }

    private static bool IsOfKeys(Finding finding) => finding.Check == "quota"
        || (finding.Check == "alarm" && finding.Problem.Contains("NOSPACE", StringComparison.Ordinal));

    private static bool IsOfSpace(Finding finding) =>
        IsOfKeys(finding) || finding.Check is "memory" or "disk_space" or "disk_full";

    private static Finding Name(Finding finding, SpaceReport report)
    {
        List<string> stores =
        [
            .. from store in report.Stores
               where store.Store == SpaceStores.Keys || !IsOfKeys(finding)
               let parts = store.Parts.Select(static part => $"{part.Name} ({Columns.SizeText(part.Bytes)})")
               select $"in {store.Store} {string.Join(", ", parts)}",
        ];
        var whose = report.IsOwnPart ? "this user's" : "the";
        return stores.Count == 0 ? finding : finding with
        {
            Problem = $"{finding.Problem}; {whose} largest parts are {string.Join("; ", stores)}",
        };
    }
}
