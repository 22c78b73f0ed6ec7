namespace Synod.Contracts.Typed;

/// <summary>What is known about the versions that can have written a value. Its JSON alone does not show it.</summary>
internal interface IWriters
{
    /// <summary>False for a value of the releases up to 0.3.0, which let a setter change what it reads.</summary>
    bool AreDescribed { get; }

    /// <summary>Whether the same JSON can have another meaning in the present type.</summary>
    bool AreAmbiguous => false;

    /// <summary>Whether the versions show that the second path is no new name of the first.</summary>
    bool TellApart(string unknown, string absent);

    /// <summary>Whether the value at a path can be data, and not only the result of a calculation.</summary>
    bool Store(string path);

    /// <summary>Whether a value that the present type lacks must be kept.</summary>
    bool HaveData(string path, bool isNull);

    /// <summary>Whether a version is known to store a path with the compiler's getter.</summary>
    bool HavePlainGetter(string path) => false;

    /// <summary>Whether a version stores null or 0 at a path by omitting it.</summary>
    bool Omit(string path) => false;

    /// <inheritdoc cref="ValueComparison.OmitsOtherZeroThan"/>
    bool OmitOtherZero(string path) => false;

    /// <inheritdoc cref="ValueComparison.HasOtherEnumThan"/>
    bool HaveOtherEnumWithin(string path) => false;

    /// <summary>Whether a version has a dictionary at a path whose keys are no enum.</summary>
    bool HavePlainKeys(string path) => false;

    /// <summary>Whether a version has a list at a path.</summary>
    bool KeepOrder(string path) => false;
}

/// <summary>The writers of a row, by the shapes that are stored for its table.</summary>
internal sealed class RowWriters(TableHistory history, Row row, Rows rows, RowFormat format) : IWriters
{
    /// <summary>A row without a stamp is of the running transaction, or of an import.</summary>
    public bool AreDescribed => row.Stamp == 0 || row.Stamp >= history.DescribedSince;

    public bool AreAmbiguous => history.IsAmbiguous;

    public bool TellApart(string unknown, string absent) =>
        history.Shapes.Any(shape => shape.Find(unknown) is not null && shape.Find(absent) is not null)
        || history.WasDeletedBefore(unknown, absent) || history.IsRemovedLater(absent);

    /// <summary>The result of a calculation is no data. Neither is a null of a property that no member has.</summary>
    public bool HaveData(string path, bool isNull)
    {
        if (PropertyRemoval.IsHidden(path) && format.WrittenVersionIn(rows) == format.Version)
        {
            return false; // Its object has come from a table whose removal was not yet in force.
        }
        List<ValueShape> recorded = [.. history.At(path, row)];
        if (!isNull && !recorded.Exists(static value => value.IsCalculated))
        {
            return true;
        }
        // A version with the contract records its properties only in the catalog.
        recorded.AddRange(
            (Catalog.In(rows, format.Name)?.Formats ?? []).SelectMany(all => all.Where(value => value.Path == path)));
        List<ValueShape> running = [.. history.InMembers(path, rows)];
        var isResult = recorded.Count > 0 && recorded.TrueForAll(static value => value.IsCalculated)
            && running.TrueForAll(static value => value.Role == PropertyRole.Calculated)
            && !history.LacksRole(path, row);
        // A version that returns after a rollback would read its default in place of the null.
        var isEmpty = isNull && running.Count == 0
            && recorded.TrueForAll(static value => value is { Absent: not Absence.Initial, Default: null or "null" });
        return !isResult && !isEmpty;
    }

    /// <summary>The shapes of 0.3.0 count only if they agree, because that release lets a role change.</summary>
    public bool Store(string path)
    {
        var hasRole = history.At(path, row).ToLookup(static value => value.Role != PropertyRole.Unknown);
        return hasRole[true].Any(static value => value.IsData)
            || (hasRole.Contains(false) && hasRole[false].All(static value => value.IsData));
    }

    public bool HavePlainGetter(string path) =>
        history.At(path, row).Any(static value => value is { Role: PropertyRole.Stored, HasOwnGetter: false });

    public bool Omit(string path) => history.HasOmissions
        && history.At(path, row).Any(static value => value is { IsStored: true, IsOmitted: true });

    public bool OmitOtherZero(string path) => history.Own.Any(
        own => own.Path == path && history.At(path, row).Any(value => value.OmitsOtherZeroThan(own)));

    public bool HaveOtherEnumWithin(string path) => history.Own.Any(
        own => own.IsWithin(path) && history.At(own.Path, row).Any(value => value.HasOtherEnumThan(own)));

    public bool HavePlainKeys(string path) => history.At(path, row)
        .Any(static value => value.Detail?.StartsWith(ValueShape.PlainKeys, StringComparison.Ordinal) == true);

    public bool KeepOrder(string path) => history.At(path, row)
        .Any(static value => value is { Role: PropertyRole.Stored, Type: ValueShape.List, Detail: null });
}
