/** The stored error of a move that a user has canceled. */
export const moveCanceled = "the move was canceled";
