namespace Synod.Contracts.Typed;

/// <summary>
/// What the older rows of a <see cref="ContractState"/> read for a new property, where a parameter's default cannot say
/// it. The cluster records it once. It does not initialize the objects that the application creates.
/// </summary>
/// <param name="value">
/// A constant such as <c>25</c> or <c>Status.New</c>, a text such as <c>"2030-01-31"</c> for a date, or the JSON of an
/// object or a collection.
/// </param>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Parameter)]
public sealed class StoredDefaultAttribute(object? value) : Attribute
{
    /// <summary>The default.</summary>
    public object? Value => value;
}
