using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Synod.Objects.Client.Sessions;

/// <summary>Finds the objects that a function can reach through the variables that it has captured.</summary>
internal static class CapturedObjects
{
    /// <summary>The search from the function ends after so many objects, because each write repeats it.</summary>
    private const int ObjectsMax = 256;

    private const BindingFlags OwnFields =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> Fields = new();

    public static IEnumerable<object> Of(Delegate function)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { function };
        var waiting = new Queue<object>([function]);
        while (waiting.TryDequeue(out var next))
        {
            yield return next;
            foreach (var part in PartsOf(next).OfType<object>())
            {
                if (seen.Count < ObjectsMax && MayLeadToObjects(part.GetType()) && seen.Add(part))
                {
                    waiting.Enqueue(part);
                }
            }
        }
    }

    /// <summary>It reads fields and runs no code of the program, which another thread may be using.</summary>
    private static IEnumerable<object?> PartsOf(object value) => value switch
    {
        Delegate function => [function.Target],
        Tracked tracked => [tracked.Value],
        Array items => items.Cast<object?>().Take(ObjectsMax),
        _ => Fields.GetOrAdd(value.GetType(), FieldsOf).Select(field => field.GetValue(value)),
    };

    private static FieldInfo[] FieldsOf(Type type) =>
    [
        .. type.GetFields(OwnFields)
            .Where(static field => !field.FieldType.IsValueType || MayLeadToObjects(field.FieldType)),
        .. type.BaseType is { } parent ? FieldsOf(parent) : [],
    ];

    /// <summary>Of the types of .NET, only collections, tuples and functions count.</summary>
    private static bool MayLeadToObjects(Type type) => type switch
    {
        { IsArray: true } => type.GetElementType() is { } item && (!item.IsValueType || MayLeadToObjects(item)),
        { IsEnum: true } => false,
        { Namespace: "System.Collections.Generic" } => true,
        _ when type.IsAssignableTo(typeof(Delegate)) || type.IsAssignableTo(typeof(ITuple)) => true,
        _ when type == typeof(Session) || IsStore(type) => false,
        _ => type.Namespace is not { } space || !(space.StartsWith("System", StringComparison.Ordinal)
            || space.StartsWith("Microsoft.", StringComparison.Ordinal)),
    };

    private static bool IsStore(Type type) =>
        type.Assembly == typeof(Session).Assembly && type.IsAssignableTo(typeof(IAsyncDisposable));
}
