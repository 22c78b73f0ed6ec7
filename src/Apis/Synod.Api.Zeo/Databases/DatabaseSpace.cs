using System.Text;
using Synod.Hosting.Usage.Space;
using Synod.KeyValue.Access;
using Synod.Objects;

namespace Synod.Api.Zeo.Databases;

/// <summary>The object databases. Each has one counter for all its revisions, and no deeper level.</summary>
internal sealed class DatabaseSpace : ISpaceSource
{
    public string Store => SpaceStores.Zodb;

    public Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        var tally = survey.NewTally(separators: []);
        foreach (var (groupName, group) in survey.Node.Groups)
        {
            if (group.State.Machine is not ObjectDatabase { Progress: { Objects: > 0 } size })
            {
                continue;
            }
            var name = Encoding.UTF8.GetBytes(ZeoDatabase.OfGroup(groupName)?.Name ?? groupName);
            if (name.StartsWith(survey.Prefix)
                && survey.Rights.MayRead(GrantStore.Zodb, [.. StoreNames.AllOf(GrantStore.Zodb).Key, .. name]))
            {
                tally.Add(name, new Amount(size.Bytes, 0, size.Objects));
            }
        }
        return Task.FromResult<PartTally?>(tally);
    }
}
