namespace Synod.Paxos.Drivers;

/// <summary>
/// The durable records of one member. <c>Synod.Storage.Durable.RecordFile</c> keeps them in a file. A write returns
/// only when it would survive a power failure. If a write fails, it throws, and the driver stops.
/// </summary>
public interface IRecordStore
{
    /// <summary>
    /// Reads all records in the order of their writes. If a record of a completed write is lost, it must throw.
    /// Otherwise the member would break its promises.
    /// </summary>
    IReadOnlyList<byte[]> Load();

    /// <summary>Adds records. After a crash within this call, the store has all of them or none.</summary>
    void Append(IReadOnlyList<byte[]> records);

    /// <summary>Replaces all records. After a crash within this call, the store has the old or the new ones.</summary>
    void Replace(IReadOnlyList<byte[]> records);
}
