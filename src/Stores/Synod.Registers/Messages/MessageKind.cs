namespace Synod.Registers.Messages;

/// <summary>
/// The kind of a message between the registers of two nodes. The numbers are part of the wire format and are never
/// reused.
/// </summary>
internal enum MessageKind : byte
{
    /// <summary>Phase 1a for one register.</summary>
    Prepare = 1,

    /// <summary>Phase 2a for one register.</summary>
    Accept = 2,

    /// <summary>Phase 1b.</summary>
    Promise = 3,

    /// <summary>Phase 2b.</summary>
    Accepted = 4,

    /// <summary>The acceptor has promised a higher ballot, or the condition of an Accept does not hold.</summary>
    Nack = 5,

    /// <summary>Asks what an acceptor has accepted, without a promise.</summary>
    Query = 6,

    /// <summary>The answer to a Query.</summary>
    Report = 7,

    /// <summary>A client's change, for the key's owner.</summary>
    Forward = 8,

    /// <summary>The outcome of a forwarded change.</summary>
    Outcome = 9,

    /// <summary>Asks for the next keys in order.</summary>
    Scan = 10,

    /// <summary>The answer to a Scan.</summary>
    Page = 11,

    /// <summary>Asks whether a node has an older change of a deleted register.</summary>
    Settle = 12,

    /// <summary>The answer to a Settle: the node has no older change.</summary>
    Settled = 13,

    /// <summary>Removes a deleted register from an acceptor.</summary>
    Collect = 14,

    /// <summary>A change has left a register empty, so acceptors can remove their promises for it.</summary>
    Forget = 15,

    /// <summary>Asks a member how far it has come with a change of members.</summary>
    Survey = 16,

    /// <summary>The answer to a Survey.</summary>
    Surveyed = 17,

    /// <summary>Both phases for one register. It has the fields of an Accept, and then the basis.</summary>
    ConditionalAccept = 18,

    /// <summary>The promise for a ConditionalAccept whose condition holds. It does not wait for a sync.</summary>
    ConditionHolds = 19,

    /// <summary>Asks for the age of a register's time to live.</summary>
    AgeQuery = 20,

    /// <summary>The answer to an AgeQuery. A node that knows no time to live sends none.</summary>
    Age = 21,

    /// <summary>The sender's limit for all registers. It can ask for the receiver's limit.</summary>
    MemoryLimit = 32,

    /// <summary>Asks what an acceptor holds in some ranges of the keys' hashes.</summary>
    Compare = 33,

    /// <summary>The answer to a Compare.</summary>
    Compared = 34,

    /// <summary>A Forward whose change is a step of a transaction.</summary>
    ForwardStep = 35,

    /// <summary>Asks for the registers that transactions have used.</summary>
    Trace = 36,

    /// <summary>The answer to a Trace.</summary>
    Traced = 37,

    /// <summary>The horizons of the sender. A node that has one begins each packet with this message.</summary>
    Horizons = 38,

    /// <summary>A Compare that begins with a round. The receiver first promises that round in all registers.</summary>
    PrepareAll = 39,

    /// <summary>
    /// An Accept that names its value by the ballot under which the receiver has accepted it. A receiver with another
    /// ballot ignores it.
    /// </summary>
    AcceptKnown = 40,

    /// <summary>A Prepare that ends with the digest of the sender's value.</summary>
    PrepareKnown = 41,

    /// <summary>A Promise that omits its value, because that has the digest of the PrepareKnown.</summary>
    PromiseKnown = 42,

    /// <summary>An AcceptKnown with a patch of the known value. It ends with whether it is conditional.</summary>
    AcceptPatch = 43,

    /// <summary>A Forward or ForwardStep whose change is written as a patch of the register's value.</summary>
    ForwardPatch = 44,

    /// <summary>The answer to either, if the receiver lacks the base. It then gets the whole message.</summary>
    BaseMissing = 45,

    /// <summary>A Query whose Report omits the value, whatever its ballot.</summary>
    QueryBallot = 46,

    /// <summary>A Compare whose answer waits for the disk.</summary>
    Confirm = 50,

    /// <summary>The answer to a Confirm.</summary>
    Confirmed = 51,

    /// <summary>Asks for the ages of all times to live.</summary>
    AgesQuery = 52,

    /// <summary>The answer to an AgesQuery.</summary>
    Ages = 53,

    /// <summary>Phase 1a for a page of registers.</summary>
    PreparePage = 54,

    /// <summary>Phase 1b for that page.</summary>
    PagePromised = 55,

    /// <summary>Phase 2a for the sender's last page. A receiver that lacks the page ignores it.</summary>
    AcceptPage = 56,

    /// <summary>Phase 2b for that page.</summary>
    PageAccepted = 57,

    /// <summary>From format 9: how well the sender is placed to own keys.</summary>
    Standing = 64,

    /// <summary>From format 9: asks for a turn, grants it or ends it; see <see cref="Queues.TurnStep"/>.</summary>
    Turn = 65,

    /// <summary>From format 9: how long the request of the next message, a forwarded change, has waited.</summary>
    Waited = 66,

    /// <summary>From format 9: a read for the queue of the key's owner.</summary>
    ForwardRead = 67,

    /// <summary>The answer to a ForwardRead: the ballot that a round has chosen, and perhaps its value.</summary>
    Chosen = 68,

    /// <summary>Asks whether an acceptor holds these ballots in these registers. It needs data format 9.</summary>
    CompareBallots = 70,

    /// <summary>The answer to a CompareBallots, for one moment.</summary>
    BallotsCompared = 71,
}
