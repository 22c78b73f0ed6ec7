namespace Synod.Contracts.Typed;

/// <summary>Compares one place in two versions without the contract.</summary>
internal static class ValueComparison
{
    /// <summary>Why two versions that both have this place cannot share it; null if they can.</summary>
    /// <remarks>A role is inherited if one of the places lies inside a property that is not stored.</remarks>
    public static string? ConflictWith(this ValueShape own, ValueShape other, bool isRoleInherited)
    {
        var haveRoles = own.Role != PropertyRole.Unknown && other.Role != PropertyRole.Unknown;
        if (own.Type != other.Type || !own.HasMembersOf(other) || (haveRoles && own.Detail != other.Detail))
        {
            return $"{own.Path} is {own.Describe()} in one version, and {other.Describe()} in the other";
        }
        if (!isRoleInherited && own.DescribeRole() is { } role && other.DescribeRole() is { } otherRole
            && role != otherRole)
        {
            return $"{own.Path} is {role} in one version, and {otherRole} in the other";
        }
        return haveRoles && (own.OmitsAgainst(other) || other.OmitsAgainst(own))
            ? $"one version omits {own.Path} if it is null or 0, and the other does not have that default"
            : null;
    }

    /// <summary>This place with the enum of another version, if its own enum only has further members.</summary>
    public static ValueShape WithoutNewMembers(this ValueShape own, ValueShape other)
    {
        if (other.Detail is { } keys && keys.StartsWith(ValueShape.EnumKeys, StringComparison.Ordinal)
            && own.Detail?.StartsWith(keys + ", ", StringComparison.Ordinal) == true)
        {
            return own with { Detail = keys };
        }
        // A new member 0 stays a conflict, because rows have that value without any use of the member.
        var numbers = (other.Members ?? []).Select(static member => PartsOf(member)[0]).Append("0").ToList();
        var common = own with { Members = own.Members?.Where(each => numbers.Contains(PartsOf(each)[0])).ToArray() };
        return common.HasMembersOf(other) ? common : own;
    }

    /// <summary>Why another version must not lack this place; null if it may.</summary>
    public static string? ConflictWithout(this ValueShape own, ValueShape parent) => own switch
    {
        { IsRequired: true } => $"only one version has {own.Path}, and it has no default",
        { Type: ValueShape.Subtype } => $"only one version has the subtype {own.Path}, and the other refuses rows "
            + "with it; deploy a new subtype before you store it, and pass allowNewEnumMembers",
        { Absent: Absence.Refused } => $"only one version has {own.Path}, and its default is not certain",
        { Role: PropertyRole.GetOnly } => $"only one version has {own.Path}, and it has no setter",
        _ when parent.Detail == ValueShape.WithReferences =>
            $"only one version has {own.Path}, and references are preserved",
        _ => null,
    };

    /// <summary>Whether its omitted value is another one for a reader: null for 0, or another member.</summary>
    public static bool OmitsOtherZeroThan(this ValueShape own, ValueShape reader)
    {
        if (!own.IsStored || !own.IsOmitted || (own.CanBeNull && reader.CanBeNull))
        {
            return false;
        }
        return own.CanBeNull != reader.CanBeNull || (own.Members is null
            ? own.Type != reader.Type && !(IsNumber(own.Type) && IsNumber(reader.Type))
            : !own.NamesOfZero().Intersect(reader.NamesOfZero()).Any());
    }

    /// <summary>Whether a reader calculates another enum here, so that an equal number proves nothing.</summary>
    public static bool HasOtherEnumThan(this ValueShape own, ValueShape reader) =>
        own.IsStored && !reader.IsStored && !own.HasMembersOf(reader);

    private static bool IsNumber(string type) =>
        Enum.TryParse(type, out TypeCode code) && code is >= TypeCode.SByte and <= TypeCode.Decimal;

    private static string[] PartsOf(string member) => member.Split('=', EnumMembers.Separator);

    private static string[] NamesOfZero(this ValueShape own) =>
        (own.Members ?? []).Select(PartsOf).FirstOrDefault(static parts => parts[0] == "0")?[1..] ?? ["0"];

    private static bool OmitsAgainst(this ValueShape own, ValueShape reader) =>
        own.OmitsOtherZeroThan(reader)
        || (own.IsOmitted && reader.Absent != Absence.Zero && !(reader.IsOmitted && reader.Absent == own.Absent));

    /// <summary>A number may have gained second names.</summary>
    private static bool HasMembersOf(this ValueShape own, ValueShape other) =>
        own.Members?.Length == other.Members?.Length
        && (own.Members ?? []).Select(PartsOf).Zip((other.Members ?? []).Select(PartsOf))
            .All(static pair => pair.First.All(pair.Second.Contains) || pair.Second.All(pair.First.Contains));

    private static string? DescribeRole(this ValueShape own) => own.Role switch
    {
        PropertyRole.Calculated => "calculated",
        PropertyRole.GetOnly => "without a setter",
        PropertyRole.SetOnly => "never written",
        _ => own.IsStored ? "stored" : null,
    };
}
