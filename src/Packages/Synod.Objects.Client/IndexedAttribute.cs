namespace Synod.Objects.Client;

/// <summary>
/// Each <see cref="PersistentSet{T}"/> of the class gets an index of this property. Queries then load only the objects
/// that match. Its type is a text, a number, a time, a <see cref="Guid"/> or an enum. Null is not in the index.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
public sealed class IndexedAttribute : Attribute;
