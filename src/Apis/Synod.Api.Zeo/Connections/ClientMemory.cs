using Synod.Hosting.Limits;
using Synod.Node.Limits;

namespace Synod.Api.Zeo.Connections;

/// <summary>The budgets that all connections of a node share.</summary>
internal sealed class ClientMemory
{
    /// <summary>A message up to this length needs no reservation, so loads and votes never wait for one.</summary>
    private const int ShortMessageBytesMax = 64 * 1024;

    /// <summary>Messages up to this length have their own budget, so they do not wait behind huge records.</summary>
    private const int MediumMessageBytesMax = 2 * 1024 * 1024;

    private const int MessagesMemoryParts = 32;
    private const int CommandsMemoryParts = 32;
    private const int AnswersMemoryParts = 6;
    private const int ShortAnswersMemoryParts = 12;
    private const int TransactionsMemoryParts = 4;

    /// <summary>No share shrinks below what it would be with this much memory.</summary>
    private const long MemoryBytesLeast = 64L << 20;

    /// <summary>A record takes about five times its length while it is stored or loaded.</summary>
    private const int RecordMemoryParts = 12;

    private const int TransactionMemoryParts = 2;

    private readonly MemoryLedger _ledger;
    private readonly MessageBudget _mediumMessages;
    private readonly MessageBudget _longMessages;

    /// <param name="memoryBytes">The memory of the process.</param>
    /// <param name="ledger">Grants the budgets; null to give them all that they want.</param>
    /// <param name="spill">See <see cref="ByteBudget.Spill"/>.</param>
    public ClientMemory(long memoryBytes, MemoryLedger? ledger = null, SpillFile? spill = null)
    {
        _ledger = ledger ??= new();
        Answers = new(Claim("answers", AnswersMemoryParts)) { Spill = spill };
        // Short answers and events pass a full budget, so other parts of the node must leave room for them.
        Claim("short_answers", ShortAnswersMemoryParts).Used = () => Math.Max(0, -Answers.FreeBytes);
        Transactions = new(Reserve("transactions", TransactionsMemoryParts), () => Part(TransactionMemoryParts));
        _mediumMessages = new(Reserve("requests", MessagesMemoryParts), spill);
        _longMessages = new(Reserve("long_requests", MessagesMemoryParts), spill);
        CommandsBytesMax = Reserve("commands", CommandsMemoryParts);

        MemoryShare Claim(string purpose, int parts) =>
            ledger.Claim("zeo", purpose, memoryBytes / parts, MemoryBytesLeast / parts);

        long Reserve(string purpose, int parts) =>
            ledger.Reserve("zeo", purpose, memoryBytes / parts, MemoryBytesLeast / parts);
    }

    /// <summary>While it is full, reads of the database wait unless their answers are short.</summary>
    public ByteBudget Answers { get; }

    public TransactionBudget Transactions { get; }

    /// <summary>The command windows of all databases share these bytes.</summary>
    public long CommandsBytesMax { get; }

    /// <summary>One message can exceed its budget, but not this. Otherwise it could end the node.</summary>
    public long MessageBytesMax => Part(RecordMemoryParts);

    /// <summary>The budget for an incoming message; null if it needs none.</summary>
    public MessageBudget? BudgetFor(int length) =>
        length <= ShortMessageBytesMax ? null : length <= MediumMessageBytesMax ? _mediumMessages : _longMessages;

    /// <summary>The same as a reservation, which has taken nothing yet.</summary>
    public MessageReservation? ReservationFor(int length) =>
        BudgetFor(length) is { } budget ? new(budget, length) : null;

    /// <summary>Each further store in memory leaves less room above the budgets.</summary>
    private long Part(int parts) => _ledger.MemoryBytes / parts / Math.Max(1, _ledger.Stores);
}
