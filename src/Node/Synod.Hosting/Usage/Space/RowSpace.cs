using System.Text;
using Synod.Contracts.Typed;
using Synod.KeyValue.Access;

namespace Synod.Hosting.Usage.Space;

/// <summary>
/// The tables of the typed states, named <c>STATE/TABLE</c>. Each knows the memory of its rows and indexes, so no walk
/// is needed. The tables that a state keeps for itself, such as <c>$ids</c>, can fill it too.
/// </summary>
internal sealed class RowSpace : ISpaceSource
{
    public string Store => SpaceStores.Rows;

    public Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        var tally = survey.NewTally(PartRule.OfPaths);
        foreach (var (state, group) in survey.Node.Groups)
        {
            if (group.State.Machine is not ContractState { Rows: var rows })
            {
                continue;
            }
            foreach (var (table, content) in rows.Tables)
            {
                var name = Encoding.UTF8.GetBytes($"{state}/{table}");
                if (name.StartsWith(survey.Prefix)
                    && survey.Rights.MayRead(GrantStore.Rows, [.. StoreNames.AllOf(GrantStore.Rows).Key, .. name]))
                {
                    tally.Add(name, new Amount(content.Bytes, 0, content.Rows.Count));
                }
            }
        }
        return Task.FromResult<PartTally?>(tally);
    }
}
