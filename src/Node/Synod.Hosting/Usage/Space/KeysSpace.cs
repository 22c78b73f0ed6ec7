using Synod.Hosting.Serving;
using Synod.KeyValue.Access;
using Synod.KeyValue.Reads;

namespace Synod.Hosting.Usage.Space;

/// <summary>The keys of etcd's API. Each revision in the history counts with its key and its value.</summary>
internal sealed class KeysSpace : ISpaceSource
{
    /// <summary>About a tenth of a millisecond. A write waits for at most one slice.</summary>
    private const int VersionsPerSlice = 1024;

    public string Store => SpaceStores.Keys;

    public async Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        var tally = survey.NewTally(PartRule.OfKeys);
        foreach (var range in survey.Rights.ReadableWith(GrantStore.Keys, survey.Prefix))
        {
            var walk = new SizeWalk(range, (key, bytes, isCurrent) =>
                tally.Add(key, isCurrent ? Amount.OfEntry(bytes) : Amount.OfHistory(bytes)));
            while (!await StepAsync(survey, walk).ConfigureAwait(false))
            {
                await survey.RestAsync().ConfigureAwait(false);
            }
        }
        return tally;
    }

    /// <returns>Whether the walk has ended.</returns>
    private static async Task<bool> StepAsync(SpaceSurvey survey, SizeWalk walk) =>
        SpaceSurvey.ValueOf(await survey.Node.Node.ReadAsync(
            survey.Caller, linearizable: false, static (rights, _) => rights.IsUser,
            store => store.Measure(walk, VersionsPerSlice)).ConfigureAwait(false));
}
