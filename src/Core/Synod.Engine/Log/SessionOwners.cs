using System.Text;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine.Log;

/// <summary>
/// Divides the client sessions between users. The first bits of an id come from the name of its user, so every member
/// knows the owners without further state. A node closes sessions before the table is full, because a full table
/// replaces the session of any user, and members of earlier releases must compute the same table.
/// </summary>
internal static class SessionOwners
{
    /// <summary>The most sessions that one user may be opening through one node.</summary>
    public const int OpeningMax = 4;

    /// <summary>The rest of the table is for the sessions that one user is opening through up to 32 members.</summary>
    public const int SessionsMax = ClientSessionTable.SessionsMax - (32 * OpeningMax);

    private const int RandomBits = 48;

    public static ulong NewId(Caller caller, ulong random) => caller.IsAnonymous
        ? random
        : ((ulong)Crc32C.Of(Encoding.UTF8.GetBytes(caller.Name)) << RandomBits) | (random >> (64 - RandomBits));

    /// <summary>The sessions to close before another one opens: the longest unused of the user with the most.</summary>
    public static List<ulong> Excess(ClientSessionTable table)
    {
        if (table.Count < SessionsMax)
        {
            return [];
        }
        // Owners of one session count together. Otherwise abandoned sessions without a user would stay forever.
        var owners = table.Uses.GroupBy(static use => use.Id >> RandomBits)
            .GroupBy(static owner => owner.Skip(1).Any() ? owner.Key : ulong.MaxValue)
            .Select(static owner => new Queue<(ulong Id, ulong UsedAt)>(
                owner.SelectMany(static uses => uses).OrderBy(static use => use.UsedAt)))
            .ToList();
        List<ulong> excess = [];
        while (table.Count - excess.Count >= SessionsMax)
        {
            excess.Add(owners.MaxBy(static owner => owner.Count)!.Dequeue().Id);
        }
        return excess;
    }
}
