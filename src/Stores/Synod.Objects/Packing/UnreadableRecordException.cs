namespace Synod.Objects.Packing;

/// <summary>
/// A record contains references that cannot be found, for example because it is encrypted. Nothing can be removed then,
/// because any object could be needed.
/// </summary>
/// <param name="oid">The object.</param>
/// <param name="tid">The transaction that has written the record.</param>
internal sealed class UnreadableRecordException(ulong oid, ulong tid) : Exception(
    $"The record of object 0x{oid:x} in transaction 0x{tid:x} cannot be read. No objects were removed, because it may refer to them.");
