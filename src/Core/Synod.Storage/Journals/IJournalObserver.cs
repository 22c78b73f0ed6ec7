namespace Synod.Storage.Journals;

/// <summary>Gets the events of a journal on the journal's thread. Its methods must not block.</summary>
internal interface IJournalObserver
{
    /// <summary>Recovery is complete. All records up to this number are durable.</summary>
    void Opened(ulong lastRecord);

    /// <summary>All records up to this number are durable. The journal's owner learns it afterwards.</summary>
    void Synced(ulong upTo);

    /// <summary>A file of the running journal is damaged. A restart fails until <see cref="Repaired"/>.</summary>
    void Damaged(string file, string why);

    /// <summary>The journal needs no damaged file any more.</summary>
    void Repaired();

    /// <summary>A snapshot beside the journal is damaged. The journal's owner replaces it.</summary>
    void SnapshotDamaged();
}
