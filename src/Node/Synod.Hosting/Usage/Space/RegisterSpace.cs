using Synod.KeyValue.Access;

namespace Synod.Hosting.Usage.Space;

/// <summary>The keys of one database of Redis. The registers of an application are those of database 0.</summary>
/// <param name="mark">
/// The registers of other databases begin with it and their number. So do the keys of database 0 that begin with it. It
/// is empty in a program without databases.
/// </param>
/// <param name="database">The number.</param>
internal sealed class RegisterSpace(byte[] mark, byte database) : ISpaceSource
{
    public string Store => database == 0 ? SpaceStores.Redis : $"{SpaceStores.Redis}/{database}";

    public async Task<PartTally?> CountAsync(SpaceSurvey survey)
    {
        if (survey.Node.Registers is not { } registers)
        {
            return null;
        }
        var tally = survey.NewTally(PartRule.OfKeys);
        if (database == 0)
        {
            await CountAsync(head: []).ConfigureAwait(false);
        }
        if (mark.Length > 0)
        {
            await CountAsync(head: [.. mark, database]).ConfigureAwait(false);
        }
        return tally;

        async Task CountAsync(byte[] head)
        {
            foreach (var range in survey.Rights.ReadableWith(GrantStore.Keys, survey.Prefix))
            {
                var walk = new RegisterWalk(registers, range.WithHead(0, head), survey);
                await walk.VisitAsync((register, payload) =>
                {
                    if (head.Length > 0 || mark.Length == 0 || !register.StartsWith(mark))
                    {
                        var key = register[head.Length..];
                        tally.Add(key, Amount.OfEntry(key.Length + payload.Length));
                    }
                    return true;
                }).ConfigureAwait(false);
            }
        }
    }
}
