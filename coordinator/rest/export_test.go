package rest

const AnswerTimeout = answerTimeout
const HeaderQueryGroup = headerQueryGroup
const HeaderUserInfo = headerUserInfo
const ListPage = defaultListPage
const MaxLookups = maxLookups
const MaxRoles = maxRoles
const MaxSubSearches = maxSubSearches
