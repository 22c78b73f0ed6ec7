using System.Diagnostics.CodeAnalysis;
using System.Text.Json;

namespace Synod.Contracts.Typed;

/// <summary>
/// The base of a record in a <see cref="ContractState"/> that later versions can add properties to. The properties that
/// this version lacks travel inside the object: <c>with</c> copies them, and <c>new</c> makes an object without them.
/// </summary>
[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.AllFields)]
public abstract record OpenRecord
{
    /// <summary>The unknown properties of a stored row that has none.</summary>
    internal static readonly OrderedDictionary<string, JsonElement> NoUnknown = [];

    /// <summary>Null in an object that <c>new</c> has made. Copies share it, so only the serializer fills it.</summary>
    internal OrderedDictionary<string, JsonElement>? Unknown { get; set; }

    /// <summary>Compares the types. It ignores the unknown properties.</summary>
    public virtual bool Equals(OpenRecord? other) => other is not null && EqualityContract == other.EqualityContract;

    /// <inheritdoc/>
    public override int GetHashCode() => 0;
}
