package searchlog

const AuditLog = auditLog
