namespace Synod.Server.Undo;

/// <summary>Decides what an undo does with each name, in every store.</summary>
/// <param name="Replaces">Whether the saved content replaces a different one.</param>
/// <param name="Deletes">Whether names that the source lacks are deleted.</param>
internal sealed record UndoRules(bool Replaces, bool Deletes)
{
    /// <summary>Joins two sequences that are sorted by name.</summary>
    public static IEnumerable<Step> Pair(IEnumerable<Entry> saved, IEnumerable<Entry> present)
    {
        using var others = present.GetEnumerator();
        var hasOther = others.MoveNext();
        foreach (var entry in saved)
        {
            for (; hasOther && others.Current.Name.AsSpan().SequenceCompareTo(entry.Name) < 0;
                hasOther = others.MoveNext())
            {
                yield return new Step(null, others.Current);
            }
            if (hasOther && others.Current.Name.AsSpan().SequenceEqual(entry.Name))
            {
                yield return new Step(entry, others.Current);
                hasOther = others.MoveNext();
            }
            else
            {
                yield return new Step(entry, null);
            }
        }
        for (; hasOther; hasOther = others.MoveNext())
        {
            yield return new Step(null, others.Current);
        }
    }

    public Verdict Decide(Step step) => step switch
    {
        { Saved.Skip: { } reason } => reason,
        ({ } saved, { } present) when saved.Digest.AsSpan().SequenceEqual(present.Digest) => Verdict.Equal,
        // The holder of a lock or a lease relies on its entry, so no flag removes that.
        { Present.Skip: { } reason } => reason,
        { Present: null } => Verdict.Create,
        { Saved: null } => Deletes ? Verdict.Delete : Verdict.Newer,
        _ => Replaces ? Verdict.Replace : Verdict.Changed,
    };
}
