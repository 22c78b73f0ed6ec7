using Synod.Objects.Client.Records;

namespace Synod.Objects.Client.Sessions;

/// <summary>
/// The objects of ended transactions that a write has captured. A change of such a copy cannot be stored. So the write
/// is refused, because its caller would believe that it is.
/// </summary>
internal sealed class OldCopies
{
    private readonly List<(Tracked Copy, byte[] Json, IReadOnlyList<Tracked> References)> _before = [];

    /// <summary>Notes the state of the copies. Call it before the function runs.</summary>
    public OldCopies(Delegate write)
    {
        foreach (var captured in CapturedObjects.Of(write))
        {
            if (Tracked.Find(captured) is { Session: { IsEnded: true } session } copy
                && (copy.Stored is not null || session.IsCommitted))
            {
                var (json, references) = StateOf(copy);
                _before.Add((copy, json, references));
            }
        }
    }

    /// <param name="written">
    /// The objects that the write stores. A program may keep its copy of one of them up to date.
    /// </param>
    /// <exception cref="InvalidOperationException">A copy has changed.</exception>
    public void CheckUnchanged(IEnumerable<Tracked> written)
    {
        foreach (var (copy, json, references) in _before)
        {
            var now = StateOf(copy);
            if ((!now.Json.AsSpan().SequenceEqual(json) || !now.References.SequenceEqual(references))
                && !written.Any(each => each.Oid == copy.Oid))
            {
                throw new InvalidOperationException(
                    $"The changed {copy.Value!.GetType().Name} was loaded or stored in another transaction, so its "
                    + "change cannot be stored. Load it in this one. Nothing was stored.");
            }
        }
    }

    private static (byte[] Json, IReadOnlyList<Tracked> References) StateOf(Tracked copy)
    {
        var (json, references) = ObjectJson.Rewrite(copy.Value!, copy.StoredReferences, static each => each);
        return (json, references.All);
    }
}
