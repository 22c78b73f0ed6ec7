namespace Synod.Objects.Client.Collections;

/// <summary>
/// The order of the keys of a collection. It must be the same on every computer, whatever its language and time zone
/// are.
/// </summary>
internal static class KeyOrder<TKey>
{
    private static readonly Type[] OtherKeys =
    [
        typeof(decimal), typeof(Guid), typeof(DateTimeOffset), typeof(DateOnly), typeof(TimeOnly), typeof(TimeSpan),
    ];

    private static readonly IComparer<TKey>? Chosen = Choose();

    /// <summary>Compares two keys.</summary>
    /// <exception cref="NotSupportedException">Values of the type cannot be keys.</exception>
    public static IComparer<TKey> Comparer => Chosen ?? throw new NotSupportedException(
        $"{typeof(TKey)} cannot be a key. Use a text, a number, a time, a Guid or an enum.");

    private static IComparer<TKey>? Choose()
    {
        var type = typeof(TKey);
        if (type == typeof(string))
        {
            return (IComparer<TKey>)StringComparer.Ordinal;
        }
        if (type == typeof(DateTime))
        {
            return (IComparer<TKey>)(object)Comparer<DateTime>.Create(static (x, y) => UtcOf(x).CompareTo(UtcOf(y)));
        }
        return type.IsPrimitive || type.IsEnum || OtherKeys.Contains(type) || typeof(IOrderedKey).IsAssignableFrom(type)
            ? Comparer<TKey>.Default : null;
    }

    private static DateTime UtcOf(DateTime time) => time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time;
}

/// <summary>A composed key of this library that compares its parts with <see cref="KeyOrder{TKey}"/>.</summary>
internal interface IOrderedKey;
